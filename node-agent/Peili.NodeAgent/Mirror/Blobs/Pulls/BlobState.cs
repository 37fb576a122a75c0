namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>Where this node gets a blob that its containerd is receiving. <see cref="BlobSession"/> has the transitions.</summary>
internal enum BlobState
{
    /// <summary>It has had no source yet.</summary>
    Searching,

    /// <summary>From a node that holds the blob, or that is receiving it too.</summary>
    Child,

    /// <summary>
    /// From a holder in another zone; for a background fetch, from any holder. It holds a lease at the trackers, so that the rest of its
    /// zone follows it.
    /// </summary>
    Gateway,

    /// <summary>From upstream. It holds a lease at the trackers, so that all other nodes follow it.</summary>
    Origin,
}
