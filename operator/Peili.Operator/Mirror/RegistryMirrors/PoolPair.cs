using Peili.Crds;
using Peili.Oci;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>The spec of a pool, and that of another one which shares its images.</summary>
/// <param name="Name">The name of the pool whose status reports the differences.</param>
/// <param name="Own">Its spec.</param>
/// <param name="Other">The other pool's spec.</param>
internal sealed record PoolPair(string Name, RegistryMirrorSpec Own, RegistryMirrorSpec Other)
{
    /// <summary>Stands for all registries that neither spec names.</summary>
    private const string AnyOtherRegistry = "*";

    /// <summary>The registries that both pools mirror.</summary>
    public IReadOnlyList<string> SharedRegistries { get; } =
    [
        .. ListNamedRegistries(Own).Union(ListNamedRegistries(Other), StringComparer.OrdinalIgnoreCase).Append(AnyOtherRegistry)
            .Where(registry => Includes(Own.Registries, registry) && Includes(Other.Registries, registry)),
    ];

    /// <summary>Returns true if a list of registries has one, or is empty and so stands for all.</summary>
    public static bool Includes(IReadOnlyList<string> registries, string registry) =>
        registries.Count == 0 || registries.Contains(registry, StringComparer.OrdinalIgnoreCase);

    /// <summary>Returns the prefixes that lie in a shared registry, and below none of <paramref name="covering"/>.</summary>
    public IReadOnlyList<string> FindUncovered(IEnumerable<string> prefixes, IEnumerable<string> covering)
    {
        var normalized = covering.Select(RepositoryPrefix.Normalize).OfType<string>().ToList();
        return
        [
            .. from prefix in prefixes
               let full = RepositoryPrefix.Normalize(prefix) ?? prefix
               let registry = full.Split('/')[0]
               where Includes(Own.Registries, registry) && Includes(Other.Registries, registry)
               where !RepositoryPrefix.AnyMatches(normalized, full)
               select prefix,
        ];
    }

    private static IEnumerable<string> ListNamedRegistries(RegistryMirrorSpec spec) =>
        spec.Registries.Concat(spec.AdditionalMirrors.SelectMany(mirror => mirror.Registries));
}
