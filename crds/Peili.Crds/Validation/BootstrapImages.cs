using System.Text.RegularExpressions;

namespace Peili.Crds;

/// <summary>
/// The images that the agents of a RegistryMirror serve to new nodes. The API server cannot check them, because the agents' image may
/// come from the operator's settings.
/// </summary>
public static class BootstrapImages
{
    /// <summary>Returns the images; none if <c>spec.bootstrap</c> is off or has an obstacle.</summary>
    /// <param name="spec">A valid spec.</param>
    /// <param name="agentImage">The image that the agents run.</param>
    public static IReadOnlyList<PinnedImage> Of(RegistryMirrorSpec spec, string agentImage)
    {
        ArgumentNullException.ThrowIfNull(spec);
        return spec.Bootstrap.Address.Length > 0 && FindObstacle(spec, agentImage) is null ? [.. Parse(spec, agentImage)] : [];
    }

    /// <summary>Returns why new nodes cannot start from their peers, with the remedy. Null if they can, or the feature is off.</summary>
    /// <param name="spec">A valid spec.</param>
    /// <param name="agentImage">The image that the agents run.</param>
    public static string? FindObstacle(RegistryMirrorSpec spec, string agentImage)
    {
        ArgumentNullException.ThrowIfNull(spec);
        return spec.Bootstrap.Address.Length == 0 ? null
            : spec.Mode == MirrorMode.Inspect ? "The agents only inspect their nodes. Set spec.mode to Mirror."
            : PinnedImage.Parse(agentImage) is null
                ? $"The agents' image {agentImage} must have a registry and a digest. "
                    + "Add @sha256:... to spec.agent.image, or set the chart's agentImage.digest."
            : Parse(spec, agentImage).Select(image => FindExclusion(spec, image)).FirstOrDefault(exclusion => exclusion is not null);
    }

    private static IEnumerable<PinnedImage> Parse(RegistryMirrorSpec spec, string agentImage) =>
        new[] { agentImage, spec.Bootstrap.SandboxImage }.Select(PinnedImage.Parse).OfType<PinnedImage>().Distinct();

    private static string? FindExclusion(RegistryMirrorSpec spec, PinnedImage image) =>
        spec.Registries.Count > 0 && !spec.Registries.Contains(image.Registry, StringComparer.OrdinalIgnoreCase)
            ? $"{image} is not mirrored. Add {image.Registry} to spec.registries."
        : spec.Filters.FirstOrDefault(filter => Matches(filter, image)) is { } matching
            ? $"{image} is not mirrored. Change {matching} in spec.filters."
        : null;

    private static bool Matches(string filter, PinnedImage image) =>
        Regex.IsMatch(image.ToString(), filter, RegexOptions.NonBacktracking | RegexOptions.CultureInvariant);
}
