using Peili.Crds;
using Peili.Delivery;
using Peili.Kubectl.Common;
using Peili.Oci;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Says what <c>privateImages: Verified</c> refuses in an outage, or would refuse.</summary>
internal static class GrantProblems
{
    private const int MaxNames = 5;

    public static IEnumerable<Problem> Find(IReadOnlyList<RegistryMirror> mirrors, IReadOnlyList<NodeMirrorStatus> nodes) =>
        mirrors.SelectMany(mirror => Find(mirror, [.. nodes.Where(node => node.Status?.Mirror == mirror.Metadata.Name)]));

    private static IEnumerable<Problem> Find(RegistryMirror mirror, NodeMirrorStatus[] nodes)
    {
        var name = $"RegistryMirror {mirror.Metadata.Name}";
        var isVerified = mirror.Spec?.EffectivePrivateImages == PrivateImages.Verified;
        var grants = nodes.Select(node => node.Status?.Grants).OfType<GrantsStatus>().ToList();

        // The remedy is a pull, and the default names of Peili's own images have no registry.
        var ungranted = grants.SelectMany(node => node.WithoutGrant).Distinct(StringComparer.Ordinal)
            .Where(repository => !RepositoryPrefix.AnyMatches([PlaceholderImages.Registry, OwnImages.Registry], repository)).ToList();
        if (ungranted.Count > 0 && mirror.Spec?.EffectivePrivateImages != PrivateImages.Refuse)
        {
            var effect = isVerified ? "the nodes refuse" : "privateImages: Verified would refuse";
            yield return new(
                false,
                $"{name}: in an outage {effect} repositories without a grant: {List(ungranted)}.",
                "Pull each once while its registry is up, or list it in spec.publicImages or spec.upstream.nodeCredentials.");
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

    private static string List(List<string> names) => NameList.Join([.. names.Order(StringComparer.Ordinal)], MaxNames);
}
