using Peili.Crds;
using Peili.Delivery;
using Peili.Kubectl.Common;
using Peili.Oci;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Says what <c>privateImages: Verified</c> refuses in an outage, or would refuse.</summary>
internal static class GrantProblems
{
    private const int MaxNames = 5;

    /// <summary>The limit of <see cref="GrantsStatus.WithoutGrant"/>.</summary>
    private const int MaxNamesOfNode = 10;

    public static IEnumerable<Problem> Find(IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<NodeMirrorStatus> nodes) =>
        mirrors.SelectMany(mirror => Find(mirror, [.. nodes.Where(node => node.Status?.Mirror == mirror.Metadata.Name)]));

    private static IEnumerable<Problem> Find(RegistryMirror mirror, NodeMirrorStatus[] nodes)
    {
        var name = $"RegistryMirror {mirror.Metadata.Name}";
        var isVerified = mirror.Spec?.EffectivePrivateImages == PrivateImages.Verified;
        var grants = nodes.Select(node => node.Status?.Grants).OfType<GrantsStatus>().ToList();

        var ungranted = grants.SelectMany(ListUngranted).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToList();
        if (ungranted.Count > 0 && mirror.Spec?.EffectivePrivateImages != PrivateImages.Refuse)
        {
            var names = string.Join(", ", ungranted.Take(MaxNames)) + (ungranted.Count > MaxNames ? " and others" : "");
            var effect = isVerified ? "the nodes refuse them" : "privateImages: Verified would refuse them";
            yield return new(
                false,
                $"{name}: held repositories without a grant: {Count(ungranted, grants)}. "
                + $"In an outage {effect}: {names}.",
                isVerified
                    ? "kubectl peili coverage -A prints the command that gets each grant. A repository that no workload uses needs none."
                    : "Pull each once with its pull secret while its registry is up.");
        }

        var unverified = grants.Sum(node => node.UnverifiedPulls);
        if (unverified > 0 && !isVerified)
        {
            yield return new(
                false,
                $"{name}: pulls that the nodes served without a grant: {unverified}. privateImages: Verified would have refused them.",
                "Before you set Verified, pull each private repository once with each pull secret while its registry is up.");
        }
    }

    /// <summary>The remedy is a pull, and the default names of Peili's own images have no registry.</summary>
    private static IEnumerable<string> ListUngranted(GrantsStatus node) =>
        node.WithoutGrant.Where(name => !RepositoryPrefix.AnyMatches([.. PlaceholderRegistries.All, OwnImages.Registry], name));

    /// <summary>A node names only its first repositories. Its others may be the same as those of other nodes.</summary>
    private static string Count(List<string> named, List<GrantsStatus> nodes)
    {
        var counts = nodes.Where(node => node.None > MaxNamesOfNode && node.WithoutGrant.Count > 0)
            .Select(node => ListUngranted(node).Count() + node.None - MaxNamesOfNode).ToList();
        return counts.Count == 0 ? $"{named.Count}" : $"at least {Math.Max(named.Count, counts.Max())}";
    }
}
