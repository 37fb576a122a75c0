using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;

namespace Peili.Pulls.Tests;

/// <summary>The serving peer dies in the middle of a layer that is large enough to come from two nodes at once.</summary>
public abstract class ResumptionTests(MirroredCluster nodes) : ClusterTest(nodes)
{
    private const long LayerSize = 80_000_000;

    /// <summary>Slow enough to be interrupted where the test wants, on a machine of any speed.</summary>
    private const long BitsPerSecond = 160_000_000;

    private const long SlowBitsPerSecond = 4_000_000;

    public static TheoryData<int> Percents => TestScope.IsAll ? [10, 50, 99] : [50, 99];

    [Theory]
    [MemberData(nameof(Percents))]
    public async Task With_another_holder_the_pull_goes_on_from_that_byte_without_upstream(int percent)
    {
        var image = await PrepareHoldersAsync(2);
        var small = await SmallImageAsync();
        await PullAndAnnounceAsync(Nodes.First, small);
        await Nodes.Cluster.Upstream.StopAsync();
        await PullAsync(Nodes.Third, small.ByDigest);

        var pull = Nodes.Third.Containerd.PullAsync(image.ByDigest, Patience, Cancelled);
        var killed = await KillServerAtAsync(percent, pull);
        var result = await pull;

        result.Error.ShouldBeNull(Nodes.ReadAgentLogs());
        await ShouldHoldAsync(Nodes.Third, image.Image);
        if (percent < 99)
        {
            // Of the last percent all may have been on its way.
            (await MirroredCluster.ReadTotalAsync(Nodes.Third, "resumptions", Cancelled)).ShouldBePositive(Nodes.ReadAgentLogs());
        }

        Report($"killed {killed?.Name ?? "nobody, for all was sent,"} at {percent} %, with another holder: pulled in {result.Elapsed.TotalSeconds:0.0} s");
    }

    [Theory]
    [MemberData(nameof(Percents))]
    public async Task Without_another_holder_containerd_resumes_from_upstream(int percent)
    {
        var (image, result) = await PullAndKillOnlyHolderAsync(percent);

        result.Error.ShouldBeNull(Nodes.ReadAgentLogs());
        await ShouldHoldAsync(Nodes.Third, image.Image);
        var layer = (await Nodes.Cluster.Upstream.ReadRequestsAsync(Cancelled))
            .Where(request => request.IsBlobDownload && request.Target.Contains(image.Image.Layers[0].Hex, StringComparison.Ordinal)).ToArray();
        layer.ShouldNotBeEmpty();
        layer.ShouldAllBe(request => request.Range != null && request.Status == 206);
        layer.Sum(request => request.BodyBytes).ShouldBeLessThan(LayerSize);
        Report($"killed at {percent} %, no other holder: {layer.Sum(request => request.BodyBytes) * 100.0 / LayerSize:0.0} % came from upstream, pulled in {result.Elapsed.TotalSeconds:0.0} s");
    }

    /// <summary>A packet filter holds the transfer at the right byte, so the kill is in time on a machine of any speed.</summary>
    private async Task<(PushedImage Image, PullResult Result)> PullAndKillOnlyHolderAsync(int percent)
    {
        Assert.SkipWhen(Tools.TryFind("iptables") is null, "iptables is not on this machine (make setup)");
        var image = await PrepareHoldersAsync(1);
        await Nodes.Cluster.Upstream.ForgetRequestsAsync(Cancelled);

        // Up to two percent wait in the holder's sockets, and arrive after the kill.
        var fromHolder = $"--append INPUT --protocol tcp --source {Nodes.First.Machine.Address} --sport {AgentProcess.PeerPort}";
        await FilterAsync($"{fromHolder} --match quota --quota {LayerSize * (percent - 2) / 100} --jump ACCEPT");
        await FilterAsync($"{fromHolder} --jump DROP");
        var pull = Nodes.Third.Containerd.PullAsync(image.ByDigest, Patience, Cancelled);
        try
        {
            await EventuallyAsync(async () => pull.IsCompleted || await HasDroppedAsync());
            await Nodes.First.Agent.KillAsync();
        }
        finally
        {
            await FilterAsync("--flush INPUT");
        }

        return (image, await pull);

        // The line of a rule begins with its count of packets.
        async Task<bool> HasDroppedAsync() => !(await FilterAsync("--list INPUT 2 --numeric --verbose")).TrimStart().StartsWith('0');
    }

    private async Task<string> FilterAsync(string arguments) =>
        (await Nodes.Third.Machine.RunAsync("iptables", arguments.Split(' '), Cancelled)).OutputOrThrow("iptables");

    private async Task<PushedImage> PrepareHoldersAsync(int holders)
    {
        await PrepareAsync();

        // It remembers for a minute who was slow, which the last test saw to.
        await Nodes.Third.Agent.StopAsync(Cancelled);
        await Nodes.Third.Agent.StartAsync(Nodes.OptionsOf(), Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        var image = await OneLayerAsync(LayerSize);
        foreach (var node in Nodes.Cluster.Nodes.Take(holders))
        {
            await PullAndAnnounceAsync(node, image);
            await node.Machine.LimitSendingAsync(BitsPerSecond, Cancelled);

            // What a killed process left in its socket's buffer still arrives; with the usual megabytes that would be the last percent.
            (await node.Machine.RunAsync("sh", ["-c", "echo 4096 65536 262144 > /proc/sys/net/ipv4/tcp_wmem"], Cancelled)).OutputOrThrow("tcp_wmem");
        }

        return image;
    }

    /// <summary>
    /// Waits until the third node's containerd has written so much of the layer, and kills the agent that is sending it. Shortly before, the links
    /// become slow: what is left then takes long enough for a test on a busy machine to come in time.
    /// </summary>
    /// <returns>Its node; null where two had sent the last percent before one of them could be killed.</returns>
    private async Task<ClusterNode?> KillServerAtAsync(int percent, Task pull)
    {
        await WaitUntilWrittenAsync(percent - 3, pull);
        foreach (var node in Nodes.Cluster.Nodes.Take(2))
        {
            await node.Machine.LimitSendingAsync(SlowBitsPerSecond, Cancelled);
        }

        await WaitUntilWrittenAsync(percent, pull);
        while (true)
        {
            // Who is frozen asks nobody else between the look and the kill.
            Nodes.Third.Agent.Pause();
            var server = await FindServerAsync();
            await (server?.Agent.KillAsync() ?? Task.Delay(1, Cancelled));
            Nodes.Third.Agent.Resume();
            if (server is not null)
            {
                foreach (var node in Nodes.Cluster.Nodes.Take(2))
                {
                    await node.Machine.LimitSendingAsync(BitsPerSecond, Cancelled);
                }

                return server;
            }

            if (pull.IsCompleted && percent >= 99)
            {
                return null;
            }

            pull.IsCompleted.ShouldBeFalse("the pull ended before the serving agent could be killed");
        }
    }

    private async Task WaitUntilWrittenAsync(int percent, Task pull)
    {
        while (!pull.IsCompleted && Nodes.Third.Containerd.Content.ReadIngests().Sum(ingest => ingest.Written) < LayerSize * percent / 100)
        {
            await Task.Delay(5, Cancelled);
        }
    }

    private async Task<ClusterNode?> FindServerAsync()
    {
        foreach (var node in Nodes.Cluster.Nodes.Take(2).Where(node => node.Agent.IsRunning))
        {
            var active = (await MirroredCluster.ReadStatusAsync(node, Cancelled)).GetProperty("active").EnumerateArray();
            if (active.Any(transfer => transfer.GetProperty("to").GetString() == "peer"))
            {
                return node;
            }
        }

        return null;
    }
}
