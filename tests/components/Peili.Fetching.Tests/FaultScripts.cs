using System.Net;

namespace Peili.Fetching.Tests;

/// <summary>A script for each fault of <c>make bench ARGS=worst</c>, by its name there.</summary>
internal static class FaultScripts
{
    /// <summary>These faults lie in the agent's process or its files, outside the engine. Only real nodes show them.</summary>
    public static IReadOnlyList<string> OutsideTheEngine { get; } =
    [
        "the agent hangs",
        "the agent's disk is full",
        "the holder's containerd stands still, as on a disk that does not answer",
    ];

    public static Dictionary<string, Func<FaultScene, Task>> All { get; } = new(StringComparer.Ordinal)
    {
        ["nobody has the image"] = _ => Task.CompletedTask,
        ["the holder sends 100 kB/s"] = scene => scene.HoldAsync(scene.Holder, FaultScene.Trickle),
        ["the holder sends 1 MB/s"] = scene => scene.HoldAsync(scene.Holder, 1e6),
        ["the holder sends 100 kB/s from the middle on"] = async scene =>
        {
            await scene.PullHalfFromHolderAsync();
            scene.Holder.Sending.Rate = FaultScene.Trickle;
        },
        ["both holders send 100 kB/s"] = async scene =>
        {
            await scene.HoldAsync(scene.Holder, FaultScene.Trickle);
            await scene.HoldAsync(scene.Other, FaultScene.Trickle);
        },
        ["the holder is silent"] = async scene =>
        {
            await scene.HoldAsync(scene.Holder);
            scene.Holder.IsSilent = true;
        },
        ["the holder falls silent in the middle"] = async scene =>
        {
            await scene.PullHalfFromHolderAsync();
            scene.Holder.IsSilent = true;
        },
        ["the holder's agent hangs in the middle"] = async scene =>
        {
            await scene.PullHalfFromHolderAsync();
            scene.Holder.IsAgentHung = true;
        },
        ["the agent of one of two holders hangs"] = async scene =>
        {
            await scene.HoldAsync(scene.Holder);
            await scene.HoldAsync(scene.Other);
            scene.Holder.IsAgentHung = true;
        },
        ["the holder's agent is killed in the middle"] = async scene =>
        {
            await scene.PullHalfFromHolderAsync();
            scene.Holder.KillAgent();
        },
        ["the holder's disk has a wrong byte"] = async scene =>
        {
            await scene.HoldAsync(scene.Holder);
            scene.Holder.Store.Corrupt(scene.Layer, stretch: scene.Layer.Length);
        },
        ["the holder's disk lost half of a layer"] = async scene =>
        {
            await scene.HoldAsync(scene.Holder);
            scene.Holder.Store.Damage(scene.Layer, scene.Layer.Bytes.Span[..(scene.Layer.Length / 2)]);
        },
        ["the origin gets nothing"] = async scene =>
        {
            await scene.BeginOriginAsync();
            scene.Other.Receiving.Rate = 1;
        },
        ["the origin dies in the middle"] = async scene =>
        {
            await scene.BeginOriginAsync();
            await scene.PullHalfAsync();
            scene.Other.KillAgent();
            scene.Other.Containerd.Restart();
        },
        ["the other nodes' agents are killed just before"] = scene =>
        {
            scene.Holder.KillAgent();
            scene.Other.KillAgent();
            return Task.CompletedTask;
        },
        ["the agent is not there"] = scene =>
        {
            scene.Puller.KillAgent();
            return Task.CompletedTask;
        },
        ["the agent starts"] = async scene =>
        {
            scene.Puller.KillAgent();
            await scene.PullHalfAsync();
            scene.Puller.StartAgent();
        },
        ["the agent is killed in the middle, as for want of memory"] = async scene =>
        {
            await scene.PullHalfFromHolderAsync();
            scene.Puller.KillAgent();
            await scene.Cluster.WaitAsync(seconds: 0.1);
            scene.Puller.StartAgent();
        },
        ["upstream sends 5 MB/s, and a node has it"] = scene => scene.HoldAsync(scene.Holder),
        ["upstream sends 5 MB/s, and nobody has it"] = _ => Task.CompletedTask,
        ["the holder sends 100 kB/s, another one is silent"] = async scene =>
        {
            await scene.HoldAsync(scene.Other);
            await scene.HoldAsync(scene.Holder, FaultScene.Trickle);
            scene.Other.IsSilent = true;
        },
        ["the holder's disk has a wrong byte, another one sends 100 kB/s"] = async scene =>
        {
            await scene.HoldAsync(scene.Other, FaultScene.Trickle);
            await scene.HoldAsync(scene.Holder);
            scene.Holder.Store.Corrupt(scene.Layer, stretch: scene.Layer.Length);
        },
        ["upstream answers 429 from the middle on, and a node has it"] = scene =>
            scene.RefuseFromTheMiddleAsync(HttpStatusCode.TooManyRequests),
        ["upstream answers 500 from the middle on, and a node has it"] = scene =>
            scene.RefuseFromTheMiddleAsync(HttpStatusCode.InternalServerError),
        ["upstream answers 401 from the middle on, and a node has it"] = scene =>
            scene.RefuseFromTheMiddleAsync(HttpStatusCode.Unauthorized),
        ["containerd stands still for 3 s in the middle, as on a slow disk"] = async scene =>
        {
            await scene.PullHalfFromHolderAsync();
            scene.Puller.Containerd.IsPaused = true;
            await scene.Cluster.WaitAsync(seconds: 3);
            scene.Puller.Containerd.IsPaused = false;
        },
        ["containerd is restarted in the middle"] = async scene =>
        {
            await scene.PullHalfFromHolderAsync();
            scene.Puller.Containerd.Restart();
        },
        ["two nodes send a large layer, one of them 100 kB/s from the middle on"] = async scene =>
        {
            await scene.PullHalfFromBothAsync();
            scene.Holder.Sending.Rate = FaultScene.Trickle;
        },
        ["two nodes send a large layer, one of them is silent from the middle on"] = async scene =>
        {
            await scene.PullHalfFromBothAsync();
            scene.Holder.IsSilent = true;
        },
        ["two nodes send a large layer, the agent of one is killed in the middle"] = async scene =>
        {
            await scene.PullHalfFromBothAsync();
            scene.Holder.KillAgent();
        },
        ["two nodes send a large layer, one of them with wrong bytes"] = async scene =>
        {
            await scene.HoldAsync(scene.Holder, FaultScene.Watchable);
            await scene.HoldAsync(scene.Other, FaultScene.Watchable);
            scene.Holder.Store.Corrupt(scene.Layer, stretch: 100_000);
        },
    };
}
