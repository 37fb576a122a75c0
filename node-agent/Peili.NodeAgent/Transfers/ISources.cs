namespace Peili.NodeAgent.Transfers;

/// <summary>Says who is asked next for a blob: nodes that hold it, or, in a cold start, nodes that are still fetching it. When nobody is left, that is upstream.</summary>
internal interface ISources
{
    /// <summary>A body that begins at a byte; null when containerd had better go upstream.</summary>
    /// <param name="ended">The body that ended before: failed, fell silent, or was closed; null for the first.</param>
    /// <param name="offset">The first byte wanted.</param>
    /// <param name="end">The offset after the last one; null for the blob's end, wherever that is.</param>
    /// <param name="cancellationToken">Fires when the client left.</param>
    ValueTask<BodyStream?> NextAsync(BodyStream? ended, long offset, long? end, CancellationToken cancellationToken);

    /// <summary>Somebody else than a source that is slow; null when there is nobody who was not slow before.</summary>
    ValueTask<BodyStream?> InsteadOfAsync(BodyStream slow, long offset, long end, CancellationToken cancellationToken);

    /// <summary>A source that is better for the cluster than the present one, which works; null to keep that. Asked before each read.</summary>
    ValueTask<BodyStream?> PreferredAsync(BodyStream present, long offset, long end, CancellationToken cancellationToken) => default;

    /// <summary>Whether this node may leave a slow source for upstream.</summary>
    ValueTask<bool> MayLeaveAsync(BodyStream slow, long offset, CancellationToken cancellationToken);

    /// <summary>containerd goes on upstream from this byte.</summary>
    void LeftAt(long offset);
}
