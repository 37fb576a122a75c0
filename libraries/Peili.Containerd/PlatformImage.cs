namespace Peili.Containerd;

/// <summary>The part of an image that belongs to one platform.</summary>
/// <param name="Completeness">How much of it the node has.</param>
/// <param name="Manifest">The platform's manifest.</param>
/// <param name="Layers">Its layers, present or not. Empty if the node has no manifest for the platform.</param>
public sealed record PlatformImage(ImageCompleteness Completeness, Digest Manifest, IReadOnlyList<Descriptor> Layers)
{
    /// <summary>The result for an image without a manifest for the platform.</summary>
    public static PlatformImage None { get; } = new(ImageCompleteness.OtherPlatform, default, []);
}
