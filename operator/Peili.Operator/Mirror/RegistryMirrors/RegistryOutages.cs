using System.Globalization;
using Peili.Crds;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Sums up the outages of upstream registries that the nodes of a RegistryMirror report.</summary>
internal static class RegistryOutages
{
    private const int MaxInMessage = 3;

    /// <summary>
    /// Reads the agents' answers, which are newer than the statuses. A stored status counts until a new leader has asked its agent.
    /// </summary>
    public static IReadOnlyList<RegistryOutage> Of(IEnumerable<(string Node, AgentReport? Report, NodeMirrorStatusStatus? Status)> nodes) =>
    [
        .. from node in nodes
           from registry in node.Report?.Outages.Select(NodeStatusReport.UpstreamOf) ?? node.Status?.Upstreams ?? []
           where registry.State == UpstreamState.Down
           group (node.Node, Registry: registry) by registry.Host into down
           orderby down.Count() descending, down.Key
           select Sum(down.Key, [.. down]),
    ];

    /// <summary>The condition UpstreamAvailable. It does not affect Ready or Degraded: Peili itself works.</summary>
    public static Condition ConditionOf(IReadOnlyList<RegistryOutage> outages) => new()
    {
        Type = MirrorConditions.UpstreamAvailable,
        Status = outages.Count == 0 ? "True" : "False",
        Reason = outages.Count == 0 ? "NoOutage" : "UpstreamDown",
        Message = outages.Count == 0
            ? "No node reports an outage of a registry."
            : string.Join(' ', outages.Take(MaxInMessage).Select(Describe)) + " See status.outages for all errors.",
    };

    /// <summary>
    /// An event for each registry that went down or recovered. Notes repeat, so that a flapping registry gives one series of events.
    /// </summary>
    public static IEnumerable<(bool IsWarning, string Reason, string Note)> EventsOf(
        IReadOnlyList<RegistryOutage> before, IReadOnlyList<RegistryOutage> now) =>
    [
        .. now.ExceptBy(before.Select(outage => outage.Host), outage => outage.Host)
            .Select(outage => (true, "UpstreamDown", $"Registry {outage.Host} is down: {outage.Reason}")),
        .. before.ExceptBy(now.Select(outage => outage.Host), outage => outage.Host)
            .Select(outage => (false, "UpstreamRecovered", $"No node reports an outage of registry {outage.Host} any more")),
    ];

    private static RegistryOutage Sum(string host, IReadOnlyList<(string Node, UpstreamStatus Registry)> down)
    {
        var (node, example) = down.GroupBy(each => each.Registry.Reason)
            .OrderByDescending(cause => cause.Count()).ThenBy(cause => cause.Key, StringComparer.Ordinal).First()
            .MinBy(each => each.Node, StringComparer.Ordinal);
        return new RegistryOutage
        {
            Host = host,
            Nodes = down.Count,
            Since = down.Min(each => each.Registry.Since),
            Reason = example.Reason,
            Message = $"{node}: {example.Message}",
        };
    }

    private static string Describe(RegistryOutage outage) => string.Create(
        CultureInfo.InvariantCulture,
        $"{outage.Host} is down for {outage.Nodes} {(outage.Nodes == 1 ? "node" : "nodes")} "
        + $"since {outage.Since?.UtcDateTime:s}Z: {outage.Reason}.");
}
