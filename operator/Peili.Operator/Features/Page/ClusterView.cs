using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.Page;

/// <summary>What the page is made of: the API server's objects, which every replica follows, whether it leads or not.</summary>
/// <param name="Mirrors">The RegistryMirrors.</param>
/// <param name="Statuses">What was seen of each node last.</param>
/// <param name="DaemonSets">The agents'.</param>
/// <param name="Nodes">The cluster's nodes.</param>
/// <param name="IsSynced">Whether all of them have been listed once.</param>
internal sealed record ClusterView(
    IEnumerable<RegistryMirror> Mirrors, IEnumerable<NodeMirrorStatus> Statuses, IEnumerable<DaemonSet> DaemonSets, IEnumerable<Node> Nodes, bool IsSynced)
{
    /// <summary>The ImageSets.</summary>
    public IEnumerable<ImageSet> ImageSets { get; init; } = [];

    /// <summary>Reads them.</summary>
    /// <param name="cache">The copy of the cluster.</param>
    /// <param name="reports">The agents' answers, which the leader has: their byte counters are newer than those in the statuses.</param>
    public static ClusterView Of(ClusterCache cache, AgentReports reports) => new(
        cache.Mirrors.Items.Values,
        reports.Count == 0 ? cache.Statuses.Items.Values : cache.Statuses.Items.Values.Select(status => WithCounters(status, reports.Of(status.Metadata.Name ?? "")?.Reply?.Bytes)),
        cache.DaemonSets.Items.Values,
        cache.Nodes.Items.Values,
        cache.HasSynced)
    {
        ImageSets = cache.ImageSets.Items.Values,
    };

    private static NodeMirrorStatus WithCounters(NodeMirrorStatus status, Bytes? bytes) => status.Status is null ? status : status with
    {
        Status = status.Status with { Bytes = bytes is null ? null : CountersOf(bytes) },
    };

    private static ByteCounters CountersOf(Bytes bytes) => new()
    {
        Since = NodeStatusReport.StartOf(bytes),
        FromPeers = bytes.FromPeers,
        FromRelay = bytes.FromRelay,
        ToPeers = bytes.ToPeers,
        FromLocal = bytes.FromLocal,
        FromUpstream = bytes.FromUpstream,
    };
}
