namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>This node's role in the download of a blob, at one moment. It never changes, so any thread can read all of it.</summary>
internal sealed record BlobRole
{
    public BlobState State { get; init; }

    /// <summary>The nodes that the bytes come through, from the origin or a holder down to the parent. Empty for an origin.</summary>
    public IReadOnlyList<string> Path { get; init; } = [];

    /// <summary>The parents that a tracker named last, best first.</summary>
    public IReadOnlyList<string> Candidates { get; init; } = [];

    /// <summary>Its place among the nodes that asked a tracker; 0 before the tracker's response.</summary>
    public uint Ordinal { get; init; }

    /// <summary>The number of responses that ended without a byte to free a download slot of containerd.</summary>
    public int Yields { get; init; }

    /// <summary>True if containerd downloads from upstream in pieces, each of which queues for a download slot.</summary>
    public bool IsInPieces { get; init; }

    /// <summary>The offset that containerd's current attempt upstream has to get beyond; null before the first attempt.</summary>
    public long? AttemptGoal { get; init; }

    /// <summary>An offset at which downloads from upstream have failed, here or on other nodes; null if there is none.</summary>
    public long? FailingOffset { get; init; }

    /// <summary>The download from upstream. Only an origin has one.</summary>
    public OriginDownload? Download { get; init; }

    /// <summary>Returns true if a child may wait here for its first byte. Waits towards a source cannot form a cycle.</summary>
    public bool LetsWait(string child, uint childOrdinal) =>
        State is BlobState.Origin or BlobState.Gateway || (Ordinal < childOrdinal && !Path.Contains(child));
}
