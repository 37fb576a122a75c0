using Peili.Crds.Schema;
using Peili.Oci;

namespace Peili.Crds;

/// <summary>
/// The images that the agents of a RegistryMirror serve to new nodes. The API server cannot check them, because the agents' image may
/// come from the operator's settings.
/// </summary>
public static class BootstrapImages
{
    /// <summary>Reads a name that states its registry and a digest, as new nodes need it. Returns null for any other.</summary>
    public static ImageReference? ParsePinned(string text) =>
        FieldCheck.Matches(Patterns.PinnedImage, text) ? ImageReference.ParseOrNull(text) : null;

    /// <summary>Returns the images; none if <c>spec.bootstrap</c> is off or has an obstacle.</summary>
    /// <param name="spec">A valid spec.</param>
    /// <param name="agentImage">The image that the agents run.</param>
    public static IReadOnlyList<ImageReference> Of(RegistryMirrorSpec spec, string agentImage)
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
            : ParsePinned(agentImage) is null
                ? $"The agents' image {agentImage} needs a digest, and no node has pulled it from a registry yet. "
                    + "If that lasts, add @sha256:... to spec.agent.image, or set the chart's agentImage.digest."
            : Parse(spec, agentImage).Select(image => FindExclusion(spec, image)).FirstOrDefault(exclusion => exclusion is not null);
    }

    /// <summary>Returns the arguments for <see cref="Of"/> and <see cref="FindObstacle"/> with the images that were found.</summary>
    public static (RegistryMirrorSpec Spec, string AgentImage) Resolve(RegistryMirrorSpec spec, string agentImage, BootstrapStatus? found)
    {
        ArgumentNullException.ThrowIfNull(spec);
        return found is null
            ? (spec, agentImage)
            : (spec with { Bootstrap = spec.Bootstrap with { SandboxImage = found.SandboxImage } },
                found.AgentImage.Length > 0 ? found.AgentImage : agentImage);
    }

    /// <summary>Returns why new nodes cannot start from their peers, be it a setting or missing layers; otherwise null.</summary>
    public static string? FindProblem(RegistryMirrorSpec spec, string agentImage, BootstrapStatus? found)
    {
        var resolved = Resolve(spec, agentImage, found);
        return FindObstacle(resolved.Spec, resolved.AgentImage) ?? (found is { Message.Length: > 0 } ? found.Message : null);
    }

    /// <summary>Returns why an image is not mirrored, with the remedy; null if it is.</summary>
    public static string? FindExclusion(RegistryMirrorSpec spec, ImageReference image)
    {
        ArgumentNullException.ThrowIfNull(spec);
        ArgumentNullException.ThrowIfNull(image);
        return MirrorScope.FindRemedy(spec, image, digest: "") is { } remedy ? $"{image} is not mirrored. {remedy}." : null;
    }

    private static IEnumerable<ImageReference> Parse(RegistryMirrorSpec spec, string agentImage) =>
        new[] { agentImage, spec.Bootstrap.SandboxImage }.Select(ParsePinned).OfType<ImageReference>().Distinct();
}
