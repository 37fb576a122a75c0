namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>The result of a search for a source.</summary>
/// <param name="Body">The open body; null if there is none.</param>
internal readonly record struct Opening(BodyStream? Body)
{
    /// <summary>The content's length, if the range lies outside it.</summary>
    public long? UnsatisfiableLength { get; init; }

    /// <summary>True if a peer failed that may have the content.</summary>
    public bool HasFailed { get; init; }

    /// <summary>True if the blob is on its way to another node, which has no byte to send yet.</summary>
    public bool IsPending { get; init; }
}
