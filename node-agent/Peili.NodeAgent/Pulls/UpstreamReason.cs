namespace Peili.NodeAgent.Pulls;

/// <summary>The reason why containerd was sent to the registry for a blob.</summary>
internal enum UpstreamReason
{
    /// <summary>No node had the blob, or was still downloading it.</summary>
    NotInCluster,

    /// <summary>The nodes that had it failed or did not respond.</summary>
    PeerFailed,

    /// <summary>The pull had lost too much time to slow or failed nodes.</summary>
    PeersTooSlow,

    /// <summary>The node that was downloading it got much less than this node gets from the registry.</summary>
    OriginTooSlow,

    /// <summary>The pull had waited for other nodes' downloads as long as it may.</summary>
    WaitLimit,

    /// <summary>Other nodes had sent corrupt data for it.</summary>
    CorruptCopy,
}
