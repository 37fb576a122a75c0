using System.Collections.Concurrent;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Writes the NodeMirrorStatus of a node when it says something new.</summary>
internal sealed class NodeStatusWriter(
    ClusterCache cache, ClusterWriter writer, AgentReports reports, AgentAddresses addresses, RunningAgents running,
    OperatorOptions options, TimeProvider time)
{
    /// <summary>Counters are metrics. They are written with other changes, and alone this often, for those who read them here.</summary>
    private static readonly TimeSpan s_counterPeriod = TimeSpan.FromHours(1);

    private static readonly TimeSpan s_overlayPeriod = TimeSpan.FromMinutes(1);

    /// <summary>An outage changes all nodes at once. Its writes get a quarter of the operator's budget.</summary>
    public static readonly TimeSpan UpstreamInterval = TimeSpan.FromMilliseconds(200);

    private readonly WritePacer _upstreams = new(UpstreamInterval);
    private readonly ConcurrentDictionary<string, DateTimeOffset> _countersWritten = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, (string Over, NodeMirrorStatusStatus Status)> _written = new(StringComparer.Ordinal);

    private TimeSpan BytePeriod => CounterLag.WritePeriod(reports.Count);

    /// <summary>Writes the status of a node that belongs to a RegistryMirror.</summary>
    /// <returns>The time after which a postponed write is due; null if none is.</returns>
    public async Task<TimeSpan?> UpdateAsync(Node node, NodeAssignment assignment, AgentReport? report, CancellationToken cancellationToken)
    {
        var standing = StatusOf(node.Name);
        var before = standing?.Status;
        if (_written.TryGetValue(node.Name, out var written))
        {
            // What was written has not come back yet.
            if (standing?.Metadata.ResourceVersion == written.Over)
            {
                before = written.Status;
            }
            else
            {
                _written.TryRemove(node.Name, out _);
            }
        }

        // A moment later the agent has been asked: a row that says no more than that it was not is a write too many for each of thousands of nodes. And an operator that has
        // just begun knows less than the one before it: what that one wrote stands so long.
        if (assignment.HasAgent && report is null && addresses.Of(node) is not null)
        {
            return null;
        }

        var now = time.GetUtcNow();
        var enforce = cache.Namespaces.Items.GetValueOrDefault(new NamespacedName(null, options.Namespace))?.Metadata.Labels?.GetValueOrDefault(PodSecurity.Enforce) ?? "";
        var remediationKey = new NamespacedName(options.Namespace, HostPod.NameOf(HostPod.Remediate, node.Name));
        var remediation = cache.Pods.Items.GetValueOrDefault(remediationKey);
        var isOnlyAgent = report is { IsIsolated: true } && !running.AnyBesides(node);
        var member = reports.Members.GetValueOrDefault(node.Name);
        var owner = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, assignment.Mirror ?? ""));
        var seen = new NodeObservation(
            node, assignment, assignment.HasAgent ? report : null, member, isOnlyAgent, cache.AgentPodOn(node.Name), enforce)
        {
            IsRestartDeferred = DeferredRestart.IsRecordedBy(remediation),
            KeepLayers = owner?.Spec.KeepLayers ?? new(),
        };
        var status = NodeStatusReport.Of(seen, before, now);
        if (before is null || IsWorthWriting(node.Name, before, status, now))
        {
            _upstreams.Expire(node.Name, now);
        }
        else if (UpstreamsOf(before).SequenceEqual(UpstreamsOf(status)) && RefusalsOf(before).SequenceEqual(RefusalsOf(status)))
        {
            _upstreams.Expire(node.Name, now);
            return before.Bytes == status.Bytes ? null : _countersWritten.GetOrAdd(node.Name, now) + BytePeriod - now;
        }
        else if (_upstreams.TryAcquire(node.Name, now) is { } wait)
        {
            return wait;
        }

        var over = (standing ?? await writer.ApplyAsync(CrdKinds.NodeMirrorStatus, new NodeMirrorStatus { Metadata = OwnedBy(node) }, cancellationToken, mirror: assignment.Mirror)).Metadata.ResourceVersion!;
        await writer.ApplyStatusAsync(CrdKinds.NodeMirrorStatus, node.Name, status, CrdJson.Default.NodeMirrorStatusStatus, cancellationToken, assignment.Mirror);
        _written[node.Name] = (over, status);
        _countersWritten[node.Name] = now;
        return null;
    }

    /// <summary>Deletes the NodeMirrorStatus of a node that belongs to no RegistryMirror any more.</summary>
    public async Task DeleteAsync(string name, CancellationToken cancellationToken)
    {
        _countersWritten.TryRemove(name, out _);
        _written.TryRemove(name, out _);
        _upstreams.Expire(name, DateTimeOffset.MaxValue);
        if (StatusOf(name) is { } status)
        {
            await writer.DeleteAsync(CrdKinds.NodeMirrorStatus, status.Key, cancellationToken);
        }
    }

    private bool IsWorthWriting(string node, NodeMirrorStatusStatus before, NodeMirrorStatusStatus status, DateTimeOffset now)
    {
        // An operator that has just started does not know when its predecessor wrote them.
        var age = now - _countersWritten.GetOrAdd(node, now);
        var isSmall = reports.Count <= AgentPoller.SmallCluster;
        if (Same(before, status))
        {
            // Otherwise the counters of all quiet nodes would be overdue, and the next node that joins would have them all written.
            if (!isSmall && age >= s_counterPeriod)
            {
                _countersWritten[node] = now;
            }

            return false;
        }

        return !Same(NodeStatusReport.WithoutCounters(before), NodeStatusReport.WithoutCounters(status))
            || (isSmall && before.Overlay?.Alive != status.Overlay?.Alive)
            || (isSmall && age >= s_overlayPeriod && (before.Overlay != status.Overlay || before.KeptLayerBytes != status.KeptLayerBytes))
            || (isSmall && age >= s_overlayPeriod && !Same(before, before with { Grants = status.Grants }))
            || (age >= BytePeriod && (before.Bytes != status.Bytes || (!isSmall && HasOtherContent(before, status))))
            || (age >= BytePeriod && before.RefusedRequests != status.RefusedRequests)
            || age >= s_counterPeriod;
    }

    /// <summary>Compares the counters of the node's own images. Those of members change on all nodes at once.</summary>
    private static bool HasOtherContent(NodeMirrorStatusStatus before, NodeMirrorStatusStatus status) =>
        before.Overlay?.Digests != status.Overlay?.Digests || before.Overlay?.Images != status.Overlay?.Images
        || before.KeptLayerBytes != status.KeptLayerBytes || !Same(before, before with { Grants = status.Grants });

    /// <summary>
    /// The fields whose change causes a write. Errors differ with each request. In a large cluster, registries that are up cause none.
    /// </summary>
    private IEnumerable<UpstreamStatus> UpstreamsOf(NodeMirrorStatusStatus status) => status.Upstreams
        .Where(registry => registry.State == UpstreamState.Down || reports.Count <= AgentPoller.SmallCluster)
        .Select(registry => registry with { Message = "" });

    /// <summary>Refusals belong to an outage, so they are written at its pace, and not at that of the other counts of grants.</summary>
    private static IReadOnlyList<string> RefusalsOf(NodeMirrorStatusStatus status) => status.Grants?.RefusedImages ?? [];

    private static bool Same(NodeMirrorStatusStatus one, NodeMirrorStatusStatus other) => StatusJson.Same(one, other, CrdJson.Default.NodeMirrorStatusStatus);

    private NodeMirrorStatus? StatusOf(string node) => cache.Statuses.Items.GetValueOrDefault(new NamespacedName(null, node));

    private static ObjectMeta OwnedBy(Node node) => new()
    {
        Name = node.Name,
        OwnerReferences = [new OwnerReference { ApiVersion = "v1", Kind = "Node", Name = node.Name, Uid = node.Metadata.Uid! }],
    };
}
