using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>The blobs that <see cref="BlobFetcher"/> is to put on the node.</summary>
/// <param name="Image">Their image.</param>
/// <param name="Blobs">The blobs, in the order in which they are needed. One may occur twice.</param>
/// <param name="Hold">The hold that protects them.</param>
internal sealed record FetchPlan(ContentRequest Image, IReadOnlyList<Descriptor> Blobs, IHold Hold)
{
    /// <summary>Defaults to three, as in a pull. containerd hashes and syncs one blob while the next ones arrive.</summary>
    public int MaxTransfers { get; init; } = 3;

    /// <summary>Runs before the transfer of each absent blob. It may wait or throw.</summary>
    public Func<Descriptor, CancellationToken, Task>? BeforeTransfer { get; init; }

    /// <summary>Called as bytes arrive.</summary>
    public Action<int>? OnBytes { get; init; }

    /// <summary>Called with each transferred blob and its first sender.</summary>
    public Action<Descriptor, Peer>? OnStored { get; init; }
}
