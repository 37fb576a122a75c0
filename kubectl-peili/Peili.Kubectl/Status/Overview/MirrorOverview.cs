using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Status.Overview;

/// <summary>A RegistryMirror at a glance.</summary>
/// <param name="Name">Its name.</param>
/// <param name="Nodes">Its nodes, counted.</param>
/// <param name="Conditions">Its conditions.</param>
/// <param name="Created">When it was made.</param>
/// <param name="Outages">Upstream registries that are down.</param>
internal sealed record MirrorOverview(
    string Name, NodeCounts Nodes, IReadOnlyList<Condition> Conditions, DateTimeOffset? Created, IReadOnlyList<RegistryOutage> Outages)
{
    public static MirrorOverview Of(RegistryMirror mirror) => new(
        mirror.Metadata.Name ?? "",
        mirror.Status?.Nodes ?? new NodeCounts(),
        mirror.Status?.Conditions ?? [],
        mirror.Metadata.CreationTimestamp,
        mirror.Status?.Outages ?? []);

    /// <summary>One of its conditions; null where it does not have it.</summary>
    public Condition? Condition(string type) => Conditions.FirstOrDefault(condition => condition.Type == type);
}
