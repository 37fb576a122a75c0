using Peili.Crds;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Finds the fields by which a pool's pods get private images that the pods of another pool would not get from its nodes. A holder with
/// Verified or Refuse requires a grant from every peer, and a holder with Serve requires nothing.
/// </summary>
internal static class PoolProtection
{
    public static IEnumerable<PoolDifference> FindGaps(PoolPair pools) =>
        pools.SharedRegistries.Count == 0 ? [] : [.. CheckRefusal(pools), .. CheckResolution(pools)];

    private static IEnumerable<PoolDifference> CheckRefusal(PoolPair pools)
    {
        var (name, own, other) = pools;
        var showsGrants = own is { EffectivePrivateImages: not PrivateImages.Refuse, UsesGrants: true };
        if (showsGrants && other.EffectivePrivateImages == PrivateImages.Refuse)
        {
            yield return new(
                "spec.privateImages",
                $"in an outage, pods of {name} get the private images of all nodes with a pull secret that may be revoked",
                $"Set it to Refuse in {name}");
        }
    }

    /// <summary>A pool that asks no registry is always in an outage, so a holder with Serve opens its images to it at any time.</summary>
    private static IEnumerable<PoolDifference> CheckResolution(PoolPair pools)
    {
        var (name, own, other) = pools;
        var bothServe = own.EffectivePrivateImages == PrivateImages.Serve && other.EffectivePrivateImages == PrivateImages.Serve;
        if (!bothServe || !pools.SharedRegistries.Any(registry => AsksRegistry(other, registry) && !AsksRegistry(own, registry)))
        {
            yield break;
        }

        var effect = $"pods of {name} get the private images of these pools without a pull secret, even while the registry is up";
        yield return own.ResolveTags == ResolveTags.Always
            ? new("spec.resolveTags", effect, $"Set it to {other.ResolveTags} in {name}")
            : new("spec.upstreamFallback", effect, $"Set it to true in {name}, or set spec.privateImages: Verified there");
    }

    private static bool AsksRegistry(RegistryMirrorSpec spec, string registry)
    {
        var hasHost = spec.UpstreamFallback != false
            || spec.AdditionalMirrors.Any(mirror => PoolPair.Includes(mirror.Registries, registry));
        return hasHost && spec.ResolveTags != ResolveTags.Always;
    }
}
