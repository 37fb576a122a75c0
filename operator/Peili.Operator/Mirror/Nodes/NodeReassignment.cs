using System.Collections.Concurrent;
using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Mirror.Installation;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Moves a node to the RegistryMirror that it is assigned to, by the labels that select its pod. If it gets no other agent, its agent
/// first releases it.
/// </summary>
internal sealed partial class NodeReassignment(
    ClusterCache cache,
    ClusterWriter writer,
    AgentReports reports,
    AgentAddresses addresses,
    AgentClient agents,
    AgentPoller poller,
    OperatorCredentials credentials,
    NodeCleanup cleanup,
    NodeHandover handover,
    IEnumerable<IReleaseGate> gates,
    EventRecorder events,
    TimeProvider time,
    ILogger<NodeReassignment> logger)
{
    /// <summary>How long an agent that is to release its node may be silent.</summary>
    /// <remarks>The release of a node that the operator cannot reach, as behind NAT, always takes this long.</remarks>
    private static readonly TimeSpan s_releasePatience = TimeSpan.FromMinutes(2);

    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(2);

    /// <summary>In seconds, as the API has the time of a node's creation.</summary>
    private readonly long _start = time.GetUtcNow().ToUnixTimeSeconds();

    private readonly ConcurrentDictionary<string, DateTimeOffset> _leavingSince = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, string> _labelled = new(StringComparer.Ordinal);

    /// <summary>Goes on with the move of a node whose labels do not match its assignment.</summary>
    /// <returns>When to look again; null for when something changes.</returns>
    public async Task<TimeSpan?> ReassignAsync(Node node, NodeAssignment assignment, CancellationToken cancellationToken)
    {
        // The labels were written, and the informer has not seen it yet. Its event enqueues the node.
        if (_labelled.TryGetValue(node.Name, out var version) && version == node.Metadata.ResourceVersion)
        {
            return null;
        }

        if (node is { Mirror: { } deserted, Flavor: NodeCleanup.Flavor })
        {
            if (assignment.Mirror is not null)
            {
                await cleanup.CancelAsync(node, cancellationToken);
            }
            else if (!await cleanup.RunAsync(node, deserted, cancellationToken))
            {
                return s_retry;
            }
        }
        else if (!assignment.HasAgent && addresses.HasAgent(node) && gates.Max(gate => gate.WaitFor(node)) is { } wait)
        {
            return wait;
        }
        else if (node.Mirror is { } left && addresses.HasAgent(node) && MayHaveAgent(node)
            && (!assignment.HasAgent || handover.MustRestoreHosts(node, assignment))
            && await TryReleaseAsync(node, new ReleaseRequest { HandOver = assignment.HasAgent }, cancellationToken) is { } failure)
        {
            var since = _leavingSince.GetOrAdd(node.Name, time.GetUtcNow());
            if (time.GetUtcNow() - since < s_releasePatience && MayComeBack(node, left))
            {
                return s_retry;
            }

            if (assignment.Mirror is null && !node.IsUnreachable)
            {
                // Its pod goes with this, and what it wrote is cleaned up after it.
                await NodeLabels.SetAsync(writer, node, left, NodeCleanup.Flavor, cancellationToken);
                RememberWrite(node);
                return null;
            }

            // The next agent goes on with the files of this one.
            if (assignment.Mirror is null)
            {
                NodeCleanup.RecordFailure(events, node, $"The agent does not answer ({failure})");
            }
        }

        await NodeLabels.SetAsync(writer, node, assignment.Mirror, assignment.Mirror is null ? null : assignment.Flavor.Name, cancellationToken);
        RememberWrite(node);
        if (assignment.HasAgent)
        {
            LogMoved(node.Name, assignment.Mirror!, assignment.Flavor.Name);
        }

        return null;
    }

    /// <summary>Tells the agent that its node is to be mirrored, in which zone it is, and which address it has.</summary>
    public async Task InstructAsync(Node node, AgentReport? report, CancellationToken cancellationToken)
    {
        // The agent of the flavor before may still be there, and be about to go.
        if (report is not { IsReachable: true, Reply: { } reply } || addresses.Of(node) is not { } agent || reply.Check?.Flavor != node.Flavor)
        {
            return;
        }

        // The poller is about to find out who has the Node's new address.
        if (!Equals(report.Address, node.Address))
        {
            return;
        }

        var move = FindMove(node, reply);

        // A node can stay with its agent although a handover has begun.
        var mustAcquire = reply.Released || reply.HandsOver;
        if (mustAcquire)
        {
            await agents.AcquireAsync(agent, cancellationToken);
            LogAcquired(node.Name, node.Mirror!);
        }

        if (move is not null)
        {
            await agents.SetNodeAsync(agent, move, cancellationToken);
        }

        // What is known of it is no longer so, and nothing is to be told twice.
        if (mustAcquire || move is not null)
        {
            await poller.AskAsync(agent, cancellationToken);
        }
    }

    /// <summary>Forgets a node that is where it belongs, or gone.</summary>
    public void Forget(string node)
    {
        _leavingSince.TryRemove(node, out _);
        _labelled.TryRemove(node, out _);
        foreach (var gate in gates)
        {
            gate.Forget(node);
        }
    }

    /// <summary>Returns the request that brings an agent up to date with its Node; null if it is.</summary>
    private SetNodeRequest? FindMove(Node node, StatusReply reply)
    {
        // An empty zone would remove the one that the agent has.
        var request = new SetNodeRequest { Zone = node.Zone.Length > 0 ? node.Zone : reply.Zone };

        // The pod has status.hostIP from its start, which a cloud controller may have updated since.
        // An agent reports no address until its overlay has started.
        var address = node.Address!.ToString();
        var hasOwnAddress = cache.AgentPodOn(node.Name) is { } pod && AgentFlags.HasOwnAddress(pod);
        if (reply.HasNodeAddress && reply.NodeAddress != address && !hasOwnAddress)
        {
            request.Address = address;
        }

        return request.Zone != reply.Zone || request.Address.Length > 0 ? request : null;
    }

    /// <summary>Has the agent release its node, or hand it over. Returns why it cannot be reached, or null.</summary>
    private async Task<string?> TryReleaseAsync(Node node, ReleaseRequest request, CancellationToken cancellationToken)
    {
        if (addresses.Of(node) is not { } agent)
        {
            return "the Node has no address";
        }

        try
        {
            foreach (var file in await agents.ReleaseAsync(agent, request, cancellationToken))
            {
                events.Record(Kinds.Node, node, isWarning: true, "HostsLeft", "Release", $"Left on the node: {file}");
            }
        }
        catch (AgentUnreachableException exception)
        {
            return AgentFailure.Describe(exception, agent.Address);
        }

        // After a handover the report stays, because the node keeps its images.
        if (!request.HandOver)
        {
            reports.Remove(node.Name);
            LogReleased(node.Name, node.Mirror!);
        }

        return null;
    }

    private void RememberWrite(Node node)
    {
        _leavingSince.TryRemove(node.Name, out _);
        _labelled[node.Name] = node.Metadata.ResourceVersion!;
    }

    /// <summary>
    /// Whether an agent may have written containerd's hosts files there: not where its image was never pulled. Without pod and NodeMirrorStatus it is unknown: both may have been
    /// deleted, with the namespace and the definition. But then this process would be gone, too: a node that is newer never had an agent, and has its labels from its NodePool.
    /// </summary>
    private bool MayHaveAgent(Node node) =>
        reports.Of(node.Name)?.Reply is not null
        || (cache.Statuses.Items.GetValueOrDefault(new NamespacedName(null, node.Name))?.Status, cache.AgentPodOn(node.Name)) switch
        {
            ({ Agent: not null }, _) => true,
            (_, { } pod) => pod.HasRun,
            (var status, null) => status is null && !(node.Metadata.CreationTimestamp?.ToUnixTimeSeconds() >= _start),
        };

    /// <summary>True if the operator can call the agent at all, and the agent has a pod that can start or a DaemonSet.</summary>
    private bool MayComeBack(Node node, string mirror) =>
        node.Address is not null && !credentials.IsUnavailable && (cache.AgentPodOn(node.Name) is { } pod
            ? !pod.LacksImage
            : cache.DaemonSets.Items.Values.Any(set => set.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) == mirror));

    [LoggerMessage(EventId = 400, Level = LogLevel.Information, Message = "Released node {Node} from RegistryMirror {Mirror}")]
    private partial void LogReleased(string node, string mirror);

    [LoggerMessage(EventId = 401, Level = LogLevel.Information, Message = "Acquired node {Node} for RegistryMirror {Mirror}")]
    private partial void LogAcquired(string node, string mirror);

    [LoggerMessage(EventId = 402, Level = LogLevel.Information, Message = "Moved node {Node} to RegistryMirror {Mirror}, flavor {Flavor}")]
    private partial void LogMoved(string node, string mirror, string flavor);
}
