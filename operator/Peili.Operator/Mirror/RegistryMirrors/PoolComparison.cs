using Peili.Crds;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// The settings by which a RegistryMirror defeats those of others. It compares specs, so an empty pool is reported before it has a node.
/// </summary>
/// <param name="LostProtection">A text for each field that opens private images, with both pools and the correction.</param>
/// <param name="Notes">The same for each field that gives pods another image, or none.</param>
internal sealed record PoolComparison(IReadOnlyList<string> LostProtection, IReadOnlyList<string> Notes)
{
    public static PoolComparison Of(RegistryMirror mirror, IEnumerable<RegistryMirror> all)
    {
        var name = mirror.Key.Name;
        var pairs = all.Where(other => other.Key.Name != name && SharesImages(mirror) && SharesImages(other))
            .OrderBy(other => other.Key.Name, StringComparer.Ordinal)
            .Select(other => (Other: other.Key.Name, Pools: new PoolPair(name, mirror.Spec, other.Spec))).ToList();
        return new PoolComparison(Describe(PoolProtection.FindGaps), Describe(PoolImages.FindDifferences));

        IReadOnlyList<string> Describe(Func<PoolPair, IEnumerable<PoolDifference>> find) =>
        [
            .. from pair in pairs
               from difference in find(pair.Pools)
               group pair.Other by difference into others
               select $"{others.Key.Field} differs between RegistryMirror {name} and {Names.Of([.. others])}: "
                   + $"{others.Key.Effect}. {others.Key.Correction}.",
        ];
    }

    private static bool SharesImages(RegistryMirror mirror) => mirror is { Spec.Mode: MirrorMode.Mirror, Metadata.DeletionTimestamp: null };
}
