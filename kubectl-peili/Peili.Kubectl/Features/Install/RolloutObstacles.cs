using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;

namespace Peili.Kubectl.Features.Install;

/// <summary>Decides whether waiting can still complete the agents' rollout.</summary>
internal static class RolloutObstacles
{
    /// <summary>Without cluster DNS, agents meet only after kubelet has refreshed the ConfigMap of their seeds.</summary>
    private static readonly TimeSpan s_seedDelay = TimeSpan.FromMinutes(2);

    /// <summary>Returns null if nothing blocks the rollout, or the agent of another node still starts.</summary>
    public static Obstacle? Find(Rollout rollout, string image, string version, DateTimeOffset now)
    {
        if (rollout.FindUnobserved(image) is not null)
        {
            return null;
        }

        var startup = new AgentStartup(rollout.Mirrors, rollout.AgentPods, now);
        var pending = rollout.FindPendingNodes(version);
        if (pending.Exists(node => OfNode(node, startup, rollout) is null && startup.IsStarting(node)))
        {
            return null;
        }

        // A node with a final verdict can still hold up the other nodes by its unready pod, or the RegistryMirror.
        var holding = rollout.Nodes.Where(node => !rollout.Unreachable.Contains(node.Key.Name))
            .Where(node => startup.PodsOf(node).Any(pod => !pod.IsReady || pending.Count == 0));
        return pending.Concat(holding).Select(node => OfNode(node, startup, rollout)).Concat(rollout.ActiveMirrors.Select(OfMirror))
            .OfType<Obstacle>().MinBy(obstacle => obstacle.Patience);
    }

    private static Obstacle? OfMirror(RegistryMirror mirror) => mirror.Status?.Conditions.FirstOrDefault(one => one.Type == "Ready") switch
    {
        { Reason: "ReferenceMissing" } ready => Obstacle.Certain(ready.Message),
        { Reason: "Refused" } ready => Obstacle.Likely(ready.Message),
        _ => null,
    };

    private static Obstacle? OfNode(NodeMirrorStatus node, AgentStartup startup, Rollout rollout)
    {
        var pod = startup.PodsOf(node).FirstOrDefault(pod => pod.Metadata.DeletionTimestamp is null);
        if (pod is not null && PodStartup.FaultOf(pod) is { } fault)
        {
            // The operator reports no failure while it delivers the image, or while the node restarts.
            var isFailing = startup.MirrorOf(node)?.Status?.Conditions.Any(one => one is { Type: "Degraded", Status: "True" }) == true;
            return isFailing ? Obstacle.OfFailing(pod, $"the agent of {node.Key.Name} does not run: {fault}") : null;
        }

        if (pod is not null && rollout.StartFailures.TryGetValue(pod.Key.Name, out var failure))
        {
            return Obstacle.Likely($"the agent of {node.Key.Name} does not start: {failure}");
        }

        if (pod is not { HasRun: true } || startup.IsWaiting(node) || NodeRow.ReadyOf(node) is not { Status: "False" } ready)
        {
            return null;
        }

        var plan = NodeRow.PlanOf(node);
        var cause = $"{node.Key.Name}: {(plan ?? ready.Message).Split('\n')[0]}";
        return ready.Reason switch
        {
            _ when plan is not null => Obstacle.Certain(cause),
            "HostsNotWritten" or "HostsPending" or "HostsReleased" or "RestartPending" => null,
            "NoPeers" => new Obstacle(cause, s_seedDelay),
            "NotStarted" or "Unreachable" or "UdpBlocked" or "AgentNotReady" => Obstacle.Likely(cause),
            _ => Obstacle.Certain(cause),
        };
    }
}
