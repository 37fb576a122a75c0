using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Worst;

/// <summary>The table of what may go wrong. The clock is set back and forward in unit tests: all machines here have one.</summary>
public static class WorstFaults
{
    private const long Trickle = 800_000;
    private const long Slow = 8_000_000;
    private const long Stalled = 8_000;

    /// <summary>A link on which half of an image is long enough to break something.</summary>
    private const long Watchable = 160_000_000;

    /// <summary>As the DaemonSet has it.</summary>
    private static readonly LivenessProbeOptions Liveness = new() { Period = TimeSpan.FromSeconds(4) };

    /// <summary>Only containerd's commit detects a damaged copy. That fails one attempt, and kubelet retries after 10 s.</summary>
    private static readonly TimeSpan s_failedAttempt = TimeSpan.FromSeconds(10 + 2);

    public static IReadOnlyList<WorstFault> All { get; } =
    [
        new("nobody has the image", static _ => Task.CompletedTask),
        new("the holder sends 100 kB/s", static scene => HoldAsync(scene, Trickle)),
        new("the holder sends 1 MB/s", static scene => HoldAsync(scene, Slow)),
        new("the holder sends 100 kB/s from the middle on", static scene => HoldAsync(scene, Watchable), static async scene =>
        {
            await scene.WaitHalfAsync();
            await scene.LimitSendingAsync(scene.Holder, Trickle);
        }),
        new("both holders send 100 kB/s", static async scene =>
        {
            await HoldAsync(scene, Trickle);
            await scene.HoldAsync(scene.Other);
            await scene.LimitSendingAsync(scene.Other, Trickle);
        }),
        new("the holder is silent", static async scene =>
        {
            await HoldAsync(scene, null);
            await SilenceAsync(scene);
        }),
        new("the holder falls silent in the middle", static scene => HoldAsync(scene, Watchable), static async scene =>
        {
            await scene.WaitHalfAsync();
            await SilenceAsync(scene);
        }),
        new("the holder's agent hangs in the middle", static scene => HoldAsync(scene, Watchable), static async scene =>
        {
            await scene.WaitHalfAsync();
            HangHolder(scene);
        }),
        new("the agent of one of two holders hangs", static async scene =>
        {
            await HoldAsync(scene, null);
            await scene.HoldAsync(scene.Other);
            HangHolder(scene);
        }),
        new("the holder's agent is killed in the middle", static scene => HoldAsync(scene, Watchable), static async scene =>
        {
            await scene.WaitHalfAsync();
            await scene.Holder.Agent.KillAsync();
        }),
        new("the holder's disk has a wrong byte", static async scene =>
        {
            await HoldAsync(scene, null);
            scene.Holder.Containerd.Content.Corrupt(scene.Layer, scene.Layer.Size / 2);
        }) { Allowed = s_failedAttempt },
        new("the holder's disk lost half of a layer", static async scene =>
        {
            await HoldAsync(scene, null);
            using var file = new FileStream(scene.Holder.Containerd.Content.PathOf(scene.Layer), FileMode.Open, FileAccess.Write);
            file.SetLength(scene.Layer.Size / 2);
        }),
        new("the origin gets nothing", static async scene =>
        {
            await scene.Other.Machine.LimitReceivingAsync(Stalled, scene.Token);
            scene.Mend(() => scene.Other.Machine.LimitReceivingAsync(null, CancellationToken.None));
            await scene.BeginAsync(scene.Other);
        }) { Allowed = TimeSpan.FromSeconds(10) },
        new("the origin dies in the middle", static scene => scene.BeginAsync(scene.Other), static async scene =>
        {
            await scene.WaitHalfAsync();
            await scene.Other.Agent.KillAsync();
            await scene.Other.Containerd.StopAsync(Signal.Kill, scene.Token);
            scene.Mend(() => scene.Other.Containerd.StartAsync(CancellationToken.None));
        }),
        new("the other nodes' agents are killed just before", static async scene =>
        {
            await scene.Holder.Agent.KillAsync();
            await scene.Other.Agent.KillAsync();
        }),
        new("the agent hangs", static scene =>
        {
            var probe = new LivenessProbe(scene.Puller, Liveness);
            scene.Mend(() => probe.DisposeAsync().AsTask());
            scene.Puller.Agent.Pause();
            return Task.CompletedTask;
        }) { Allowed = TimeSpan.FromSeconds(15) },
        new("the agent is not there", static scene => scene.Puller.Agent.KillAsync()),
        new("the agent starts", static scene => scene.Puller.Agent.KillAsync(), static scene => scene.Puller.Agent.StartAsync(cancellationToken: scene.Token)),
        new("the agent is killed in the middle, as for want of memory", static scene => HoldAsync(scene, Watchable), static async scene =>
        {
            await scene.WaitHalfAsync();
            await scene.Puller.Agent.KillAsync();
            await scene.Puller.Agent.StartAsync(cancellationToken: scene.Token);
        }),
        new("upstream sends 5 MB/s, and a node has it", static scene => HoldAsync(scene, null)) { UpstreamBits = 40_000_000 },
        new("upstream sends 5 MB/s, and nobody has it", static _ => Task.CompletedTask) { UpstreamBits = 40_000_000 },
        new("the holder sends 100 kB/s, another one is silent", static async scene =>
        {
            await scene.HoldAsync(scene.Other);
            await HoldAsync(scene, Trickle);
            await scene.Other.Machine.FallSilentAsync(scene.Token);
            scene.Mend(() => scene.Other.Machine.SpeakAsync(CancellationToken.None));
        }),
        new("the holder's disk has a wrong byte, another one sends 100 kB/s", static async scene =>
        {
            await scene.HoldAsync(scene.Other);
            await scene.LimitSendingAsync(scene.Other, Trickle);
            await HoldAsync(scene, null);
            scene.Holder.Containerd.Content.Corrupt(scene.Layer, scene.Layer.Size / 2);
        }) { Allowed = s_failedAttempt + TimeSpan.FromSeconds(1) }, // both attempts can begin with the slow holder
        new("upstream answers 429 from the middle on, and a node has it", static scene => HoldAsync(scene, Watchable), static scene => RefuseAsync(scene, 429)),
        new("upstream answers 500 from the middle on, and a node has it", static scene => HoldAsync(scene, Watchable), static scene => RefuseAsync(scene, 500)),
        new("upstream answers 401 from the middle on, and a node has it", static scene => HoldAsync(scene, Watchable), static scene => RefuseAsync(scene, 401)),
        new("the agent's disk is full", static async scene =>
        {
            await HoldAsync(scene, null);
            var path = scene.Puller.Agent.StatePath;
            (await scene.Puller.Machine.RunAsync("mount", ["-t", "tmpfs", "-o", "size=4k", "tmpfs", path], scene.Token)).OutputOrThrow("mount");
            scene.Mend(() => UnmountAsync(scene, path));
            (await scene.Puller.Machine.RunAsync("cp", ["/proc/version", $"{path}/full"], scene.Token)).OutputOrThrow("cp");
        }),
        new("containerd stands still for 3 s in the middle, as on a slow disk", static scene => HoldAsync(scene, Watchable), static async scene =>
        {
            await scene.WaitHalfAsync();
            scene.Puller.Containerd.Process.Send(Signal.Stop);
            await Task.Delay(TimeSpan.FromSeconds(3), CancellationToken.None);
            scene.Puller.Containerd.Process.Send(Signal.Continue);
        }) { IsEverywhere = true },
        new("the holder's containerd stands still, as on a disk that does not answer", static async scene =>
        {
            await HoldAsync(scene, null);
            scene.Holder.Containerd.Process.Send(Signal.Stop);
            scene.Mend(() =>
            {
                scene.Holder.Containerd.Process.Send(Signal.Continue);
                return Task.CompletedTask;
            });
        }),
        new("containerd is restarted in the middle", static scene => HoldAsync(scene, Watchable), static async scene =>
        {
            await scene.WaitHalfAsync();
            await scene.Puller.Containerd.RestartAsync(Signal.Kill, scene.Token);
        }) { IsEverywhere = true },
        new("two nodes send a large layer, one of them 100 kB/s from the middle on", HoldBothAsync, static async scene =>
        {
            await scene.WaitHalfAsync();
            await scene.LimitSendingAsync(scene.Holder, Trickle);
        }) { IsLarge = true },
        new("two nodes send a large layer, one of them is silent from the middle on", HoldBothAsync, static async scene =>
        {
            await scene.WaitHalfAsync();
            await SilenceAsync(scene);
        }) { IsLarge = true },
        new("two nodes send a large layer, the agent of one is killed in the middle", HoldBothAsync, static async scene =>
        {
            await scene.WaitHalfAsync();
            await scene.Holder.Agent.KillAsync();
        }) { IsLarge = true },
        new("two nodes send a large layer, one of them with wrong bytes", static async scene =>
        {
            await HoldBothAsync(scene);
            scene.Holder.Containerd.Content.CorruptThroughout(scene.Layer);
        }) { IsLarge = true, Allowed = s_failedAttempt },
    ];

    private static async Task HoldAsync(WorstScene scene, long? bits)
    {
        await scene.HoldAsync(scene.Holder);
        await scene.LimitSendingAsync(scene.Holder, bits);
    }

    private static async Task HoldBothAsync(WorstScene scene)
    {
        await HoldAsync(scene, null);
        await scene.HoldAsync(scene.Other);
        await scene.LimitSendingAsync(scene.Holder, Watchable);
        await scene.LimitSendingAsync(scene.Other, Watchable);
    }

    private static void HangHolder(WorstScene scene)
    {
        scene.Holder.Agent.Pause();
        scene.Mend(() =>
        {
            scene.Holder.Agent.Resume();
            return Task.CompletedTask;
        });
    }

    private static async Task RefuseAsync(WorstScene scene, int status)
    {
        await scene.WaitHalfAsync();
        scene.Upstream.Refuse(status, isRefusing: true);
        scene.Mend(() =>
        {
            scene.Upstream.Refuse(status, isRefusing: false);
            return Task.CompletedTask;
        });
    }

    /// <summary>As one of the node's own processes: umount needs /proc/self.</summary>
    private static async Task UnmountAsync(WorstScene scene, string path)
    {
        await using var umount = await scene.Puller.Machine.StartProcessAsync("umount", ["--lazy", path], cancellationToken: CancellationToken.None);
        if (await umount.Exited != 0)
        {
            throw new InvalidOperationException($"umount: {umount.Error}");
        }
    }

    private static async Task SilenceAsync(WorstScene scene)
    {
        await scene.Holder.Machine.FallSilentAsync(scene.Token);
        scene.Mend(() => scene.Holder.Machine.SpeakAsync(CancellationToken.None));
    }
}
