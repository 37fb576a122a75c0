using System.Collections.Concurrent;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Decides when a node's startup taint goes. The node waits for its labels, its pool's agent, a peer, and the gates.</summary>
internal sealed class StartupReadiness(
    ClusterCache cache, NodeAssignments assignments, AgentReports reports, RunningAgents running, StartupPoller poller,
    IEnumerable<IStartupGate> gates)
{
    /// <summary>Covers several attempts to join, and the fallback to TCP where UDP is blocked.</summary>
    private static readonly TimeSpan s_peerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>For each node, how long it had been tainted when its agent was first seen ready.</summary>
    private readonly ConcurrentDictionary<string, (string? Uid, TimeSpan Waited)> _readyAfter = new(StringComparer.Ordinal);

    /// <summary>Decides for a node that has had the taint for the given time.</summary>
    public StartupVerdict Decide(Node node, NodeAssignment assignment, TimeSpan waited)
    {
        var report = reports.Of(node.Name);
        var isReady = NodeLabels.Match(node, assignment) && IsReady(node, report);
        if (!isReady)
        {
            // The agent of its next pool gets its own time to find a peer.
            _readyAfter.TryRemove(node.Name, out _);
        }

        var lacksPeer = isReady && report is not { HasPeer: true } && running.AnyBesides(node);
        var timeout = lacksPeer ? PeerTimeoutOf(node, waited) : Node.StartupGrace;
        if (assignment.HasAgent && (!isReady || lacksPeer) && waited < timeout)
        {
            poller.Start(node.Name);
            return new StartupVerdict(timeout - waited);
        }

        poller.Stop(node.Name);
        if (assignments.IsProvisional(node) && waited < Node.StartupGrace)
        {
            return new StartupVerdict(Node.StartupGrace - waited);
        }

        if (assignment.Mirror is null)
        {
            return StartupVerdict.Remove(EventReasons.NotSelected, "no RegistryMirror selects the node");
        }

        if (!assignment.HasAgent)
        {
            return StartupVerdict.Remove(EventReasons.Unsupported, $"there is no agent for {assignment.Flavor.Title}");
        }

        if (!isReady)
        {
            var note = $"the agent is not ready after {Node.StartupGrace.TotalMinutes:0} minutes";
            return StartupVerdict.Remove(EventReasons.WaitedLongEnough, note, isWarning: true);
        }

        if (gates.Min(gate => gate.WaitFor(node, waited)) is { } rest)
        {
            return new StartupVerdict(rest);
        }

        return lacksPeer
            ? StartupVerdict.Remove(EventReasons.NoPeerReached, "the agent is ready, but has reported no peer", isWarning: true)
            : StartupVerdict.Remove(EventReasons.AgentReady, "the agent is ready");
    }

    /// <summary>Forgets a node that has lost its taint, or is gone.</summary>
    public void Forget(string node)
    {
        poller.Stop(node);
        _readyAfter.TryRemove(node, out _);
    }

    private bool IsReady(Node node, AgentReport? report)
    {
        if (report is { IsReachable: true })
        {
            return report.IsReady && !report.IsFromFormerAgent(node);
        }

        // A closed peer port keeps the operator out too, but not kubelet's probe. An older pod is of a former node with this name.
        return cache.AgentPodOn(node.Name) is { IsReady: true } pod && pod.Metadata.CreationTimestamp >= node.Metadata.CreationTimestamp
            && AgentLabels.Of(pod.Metadata) == AgentLabels.Of(node.Metadata);
    }

    /// <summary>Returns the end of the wait for a peer, counted from the taint's start.</summary>
    private TimeSpan PeerTimeoutOf(Node node, TimeSpan waited)
    {
        if (!_readyAfter.TryGetValue(node.Name, out var ready) || ready.Uid != node.Metadata.Uid)
        {
            ready = (node.Metadata.Uid, waited);
            _readyAfter[node.Name] = ready;
        }

        var timeout = ready.Waited + s_peerTimeout;
        return timeout < Node.StartupGrace ? timeout : Node.StartupGrace;
    }
}
