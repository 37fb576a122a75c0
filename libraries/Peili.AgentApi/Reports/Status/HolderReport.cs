namespace Peili.AgentApi.Reports.Status;

/// <summary>A node that announced a content, or has it.</summary>
/// <param name="Node">Its name.</param>
/// <param name="Address">Of its peer endpoint.</param>
/// <param name="Zone">Its zone.</param>
/// <param name="Announced">Whether the directory named it.</param>
/// <param name="Holds">Whether it has the blob, or the image with all layers; null if it did not respond.</param>
/// <param name="Digest">The digest that the reference has there; null if it has none.</param>
/// <param name="Lacks">The missing part of an image that it has: <c>layers</c>, or the platform of the node that asks.</param>
internal sealed record HolderReport(
    string Node, string Address, string Zone, bool Announced, bool? Holds, string? Digest = null, string? Lacks = null)
{
    /// <summary>True if it is on the node's disk, but a filter or the list of registries keeps it from other nodes.</summary>
    public bool IsWithheld { get; init; }

    /// <summary>True if it lacks a part of a further entry of the index for the platform, which containerd 2.1 and later fetch.</summary>
    public bool LacksOtherEntry { get; init; }
}
