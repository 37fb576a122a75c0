using Peili.Crds;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Finds the fields by which pods get another image than in another pool, or none. Such a difference may be intended.</summary>
internal static class PoolImages
{
    public static IEnumerable<PoolDifference> FindDifferences(PoolPair pools) =>
        [.. CheckRegistries(pools), .. pools.SharedRegistries.Count == 0 ? [] : CheckSharing(pools), .. CheckLoadedImages(pools)];

    private static IEnumerable<PoolDifference> CheckRegistries(PoolPair pools)
    {
        var (name, own, other) = pools;
        var missing = other.Registries.Where(registry => !PoolPair.Includes(own.Registries, registry)).ToList();
        if (missing.Count > 0)
        {
            yield return new("spec.registries", $"{name} neither gets nor shares images of {Names.Of(missing)}", $"Add them to {name}");
        }
        else if (own.Registries.Count > 0 && other.Registries.Count == 0)
        {
            yield return new("spec.registries", $"{name} neither gets nor shares images of other registries", $"Remove it from {name}");
        }
    }

    private static IEnumerable<PoolDifference> CheckSharing(PoolPair pools)
    {
        var (name, own, other) = pools;
        var add = $"Add them to {name}";
        if (other.Filters.Except(own.Filters, StringComparer.Ordinal).ToList() is { Count: > 0 } filters)
        {
            yield return new("spec.filters", $"nodes of {name} still share their own images that match {Names.Of(filters)}", add);
        }

        var mirrors = other.AdditionalMirrors
            .Where(mirror => pools.SharedRegistries.Any(registry => LacksMirror(own, mirror, registry)))
            .Select(mirror => mirror.Url).ToList();
        if (mirrors.Count > 0)
        {
            var effect = $"{name} does not ask {Names.Of(mirrors)}, so a tag can be another image there";
            yield return new("spec.additionalMirrors", effect, add);
        }

        if (pools.FindUncovered(other.Upstream.ReportPulls, own.Upstream.ReportPulls) is { Count: > 0 } unreported)
        {
            var effect = $"{name} reports only some pulls of {Names.Of(unreported)}, so the registry's logs lack the others";
            yield return new("spec.upstream.reportPulls", effect, add);
        }

        if (!own.UsesGrants && ListEffectsOfNoGrants(pools).ToList() is [_, ..] effects)
        {
            var effect = $"in an outage, {string.Join(", and ", effects)}";
            yield return own.ResolveTags == ResolveTags.Always
                ? new("spec.resolveTags", effect, $"Set it to {other.ResolveTags} in {name}")
                : new("spec.upstream.pullCredentials", effect, $"Set it to Use in {name}");
        }

        if (other.KeepLayers.Mode == KeepLayersMode.Enabled && own.KeepLayers.Mode == KeepLayersMode.Disabled)
        {
            var effect = $"if the nodes of {name} discard layers, no pod gets their images in an outage";
            yield return new("spec.keepLayers.mode", effect, $"Set it to Enabled in {name}");
        }
    }

    private static bool LacksMirror(RegistryMirrorSpec spec, AdditionalMirror mirror, string registry) =>
        PoolPair.Includes(mirror.Registries, registry)
        && !spec.AdditionalMirrors.Any(own => HaveSameUrl(own, mirror) && PoolPair.Includes(own.Registries, registry));

    private static bool HaveSameUrl(AdditionalMirror one, AdditionalMirror other) =>
        one.Url.TrimEnd('/').Equals(other.Url.TrimEnd('/'), StringComparison.OrdinalIgnoreCase);

    private static IEnumerable<PoolDifference> CheckLoadedImages(PoolPair pools)
    {
        var name = pools.Name;
        var own = pools.Own.LoadedImages;
        var other = pools.Other.LoadedImages;
        var missing = other.Prefixes.Where(prefix => !AllowedPrefixes.Of(own).Allow(prefix)).ToList();
        if (missing.Count > 0)
        {
            var effect = $"pods of {name} get the registry's image, or none, in place of a newly loaded one of {Names.Of(missing)}";
            yield return new("spec.loadedImages.prefixes", effect, $"Add them to {name}");
        }

        // The copies of a name are placed on the nodes of all pools that allow it.
        var shareNames = missing.Count < other.Prefixes.Count || own.Prefixes.Any(AllowedPrefixes.Of(other).Allow);
        if (shareNames && own.ParseMaxSize() < other.ParseMaxSize())
        {
            var effect = $"the {own.MaxSize} of {name} limit the loaded images of all pools";
            yield return new("spec.loadedImages.maxSize", effect, $"Set it to {other.MaxSize} in {name}");
        }

        if (shareNames && own.ParseDrainTimeout() < other.ParseDrainTimeout())
        {
            var effect = $"a drain in {name} takes the last copy of a loaded image after {own.DrainTimeout}";
            yield return new("spec.loadedImages.drainTimeout", effect, $"Set it to {other.DrainTimeout} in {name}");
        }
    }

    private static IEnumerable<string> ListEffectsOfNoGrants(PoolPair pools)
    {
        var (name, own, other) = pools;
        if (own.EffectivePrivateImages == PrivateImages.Serve && other.EffectivePrivateImages != PrivateImages.Serve)
        {
            yield return $"pods of {name} get no private image from the other nodes, even with its pull secret";
        }

        if (other.EffectivePrivateImages == PrivateImages.Verified)
        {
            yield return $"the other pods are refused the images that only {name} has, because it records no grants";
        }
    }
}
