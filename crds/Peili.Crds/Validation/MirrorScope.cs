using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Peili.Oci;

namespace Peili.Crds;

/// <summary>Applies the <see cref="MirrorPolicy"/> of a RegistryMirror's spec, and names the field that excludes an image.</summary>
public static class MirrorScope
{
    /// <summary>Parsing filters is costly, and a spec may have more of them than the cache of <see cref="Regex"/> holds.</summary>
    private static readonly ConditionalWeakTable<RegistryMirrorSpec, MirrorPolicy> s_policies = [];

    /// <summary>Returns the change of the spec that an excluded image needs; null if the image is mirrored.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="image">The name that is pulled.</param>
    /// <param name="digest">The digest of the image; empty if it is unknown.</param>
    public static string? FindRemedy(RegistryMirrorSpec spec, ImageReference image, string digest)
    {
        ArgumentNullException.ThrowIfNull(spec);
        ArgumentNullException.ThrowIfNull(image);
        return s_policies.GetValue(spec, CreatePolicy).FindExclusion(image, Digest.ParseOrNull(digest)) switch
        {
            null => null,
            { Filter: null } => $"Add {image.Registry} to spec.registries",
            { Filter: var filter } => $"Change {filter} in spec.filters",
        };
    }

    private static MirrorPolicy CreatePolicy(RegistryMirrorSpec spec) => new(spec.Registries, spec.Filters.Select(TryParse).OfType<Regex>());

    private static Regex? TryParse(string filter)
    {
        try
        {
            return new Regex(filter, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
        }
        catch (Exception invalid) when (invalid is ArgumentException or NotSupportedException)
        {
            // The RegistryMirror's conditions report an invalid filter, and no agent gets it.
            return null;
        }
    }
}
