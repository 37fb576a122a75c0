using Peili.Crds;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Finds the fields by which a pool's pods get private images that another pool protects. Only the settings of the pulling node decide,
/// because a holder serves every peer.
/// </summary>
internal static class PoolProtection
{
    public static IEnumerable<PoolDifference> FindGaps(PoolPair pools) =>
        pools.SharedRegistries.Count == 0 ? [] : [.. CheckPrivateImages(pools), .. CheckExceptions(pools), .. CheckResolution(pools)];

    private static IEnumerable<PoolDifference> CheckPrivateImages(PoolPair pools)
    {
        var (name, own, other) = pools;
        if (StrictnessOf(own.PrivateImages) >= StrictnessOf(other.PrivateImages))
        {
            yield break;
        }

        var credentials = own.PrivateImages == PrivateImages.Serve ? "without a pull secret" : "with a pull secret that may be revoked";
        var exceptions = ListExceptions(other).Count > 0 ? ", with the same publicImages and upstream.nodeCredentials" : "";
        yield return new(
            "spec.privateImages",
            $"in an outage, pods of {name} get the private images of all nodes {credentials}",
            $"Set it to {other.PrivateImages} in {name}{exceptions}");
    }

    private static IEnumerable<PoolDifference> CheckExceptions(PoolPair pools)
    {
        var (name, own, other) = pools;
        if (own.PrivateImages == PrivateImages.Serve || other.PrivateImages == PrivateImages.Serve)
        {
            yield break;
        }

        (string Field, IReadOnlyList<string> Prefixes)[] lists =
            [("spec.publicImages", own.PublicImages), ("spec.upstream.nodeCredentials", ListNodeCredentials(own))];
        foreach (var (field, prefixes) in lists)
        {
            if (pools.FindUncovered(prefixes, ListExceptions(other)) is { Count: > 0 } opened)
            {
                yield return new(
                    field,
                    $"in an outage, pods of {name} get the images of {Names.Of(opened)} from all nodes without a pull secret",
                    $"List them in each of these pools, or remove them from {name}");
            }
        }
    }

    /// <summary>A pool that asks no registry is always in an outage, so it also defeats a pool with the default settings.</summary>
    private static IEnumerable<PoolDifference> CheckResolution(PoolPair pools)
    {
        var (name, own, other) = pools;
        if (!pools.SharedRegistries.Any(registry => ChecksPulls(other, registry) && !ChecksPulls(own, registry)))
        {
            yield break;
        }

        var effect = $"pods of {name} get the private images of all nodes without a pull secret, even while the registry is up";
        if (own.ResolveTags == ResolveTags.Always)
        {
            yield return new("spec.resolveTags", effect, $"Set it to {other.ResolveTags} in {name}");
        }
        else
        {
            var correction = $"Set it to true in {name}, or set spec.privateImages: Verified in all pools";
            yield return new("spec.upstreamFallback", effect, correction);
        }
    }

    /// <summary>Returns true if a pod needs a pull secret for a private image while the registry is up.</summary>
    private static bool ChecksPulls(RegistryMirrorSpec spec, string registry)
    {
        var hasHost = spec.UpstreamFallback != false
            || spec.AdditionalMirrors.Any(mirror => PoolPair.Includes(mirror.Registries, registry));
        return spec.PrivateImages != PrivateImages.Serve || (hasHost && spec.ResolveTags != ResolveTags.Always);
    }

    /// <summary>Returns the prefixes that every pod gets in an outage, although the pool protects private images.</summary>
    private static List<string> ListExceptions(RegistryMirrorSpec spec) => [.. spec.PublicImages, .. ListNodeCredentials(spec)];

    private static IReadOnlyList<string> ListNodeCredentials(RegistryMirrorSpec spec) =>
        spec.PrivateImages == PrivateImages.Verified ? spec.Upstream.NodeCredentials : [];

    private static int StrictnessOf(PrivateImages setting) => setting switch
    {
        PrivateImages.Serve => 0,
        PrivateImages.Verified => 1,
        _ => 2,
    };
}
