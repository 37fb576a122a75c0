namespace Peili.Operator.Features.ImageSets;

/// <summary>An image that a node was asked to stage. It stays staged until the node has pulled it.</summary>
/// <param name="Image">The name of the image in its set.</param>
/// <param name="Reference">The reference with the digest that the agent fetches.</param>
/// <param name="Since">When the node was chosen.</param>
internal sealed record StagedImage(string Image, string Reference, DateTimeOffset Since)
{
    /// <summary>Whether the agent has ever reported a state.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The node's last <see cref="INodeStaging.ProgressOf"/>.</summary>
    public uint Progress { get; init; }

    /// <summary>When that last changed, or else when the node was chosen.</summary>
    public DateTimeOffset ProgressAt { get; init; } = Since;

    /// <summary>Whether kubelet's pull no longer waits: the image is staged, cannot be staged, or takes too long.</summary>
    public bool IsOver { get; init; }
}
