using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Peili.Crds;

/// <summary>Predicts which images the agents of a RegistryMirror refuse because of <c>spec.registries</c> or <c>spec.filters</c>.</summary>
public static class MirrorScope
{
    /// <summary>The parsed filters of each spec. A spec may have more of them than the cache of <see cref="Regex"/> holds.</summary>
    private static readonly ConditionalWeakTable<IEnumerable<string>, Regex[]> s_filters = [];

    /// <summary>Returns the change of the spec that an excluded image needs; null if the image is mirrored.</summary>
    /// <param name="spec">The spec.</param>
    /// <param name="name">The name as containerd requests it: <c>host/repository:tag</c> or <c>host/repository@digest</c>.</param>
    /// <param name="digest">The digest of the image; empty if it is unknown.</param>
    public static string? FindRemedy(RegistryMirrorSpec spec, string name, string digest)
    {
        ArgumentNullException.ThrowIfNull(spec);
        ArgumentNullException.ThrowIfNull(name);
        var host = name.Split('/')[0];
        if (spec.Registries.Count > 0 && !spec.Registries.Contains(host, StringComparer.OrdinalIgnoreCase))
        {
            return $"Add {host} to spec.registries";
        }

        // After resolving a tag, containerd requests the content by digest. A filter on either name stops the pull.
        var pinned = Pin(name, digest);
        var filters = s_filters.GetValue(spec.Filters, patterns => [.. patterns.Select(TryParse).OfType<Regex>()]);
        var match = Array.Find(filters, filter => filter.IsMatch(name) || filter.IsMatch(pinned));
        return match is null ? null : $"Change {match} in spec.filters";
    }

    private static string Pin(string name, string digest)
    {
        var colon = name.LastIndexOf(':');
        var isTagged = colon > name.LastIndexOf('/') && !name.Contains('@');
        return isTagged && digest.Length > 0 ? $"{name[..colon]}@{digest}" : name;
    }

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
