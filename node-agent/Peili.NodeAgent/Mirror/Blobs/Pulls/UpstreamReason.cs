namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>The reason why containerd was sent to the registry for a blob.</summary>
internal enum UpstreamReason
{
    /// <summary>No node had the blob, and no node was downloading it. This is normal for the first pull of an image.</summary>
    /// <remarks>
    /// If other nodes should have it, run <c>kubectl peili locate IMAGE</c>. An <see href="../images.md">ImageSet</see> keeps copies.
    /// </remarks>
    NotInCluster,

    /// <summary>The nodes that had the blob failed or did not respond.</summary>
    /// <remarks>The agent's log line <c>Avoiding peer</c> names them. Check their load, and TCP 29951.</remarks>
    PeerFailed,

    /// <summary>Slow or failed nodes had delayed the pull so much that the registry was likely to be faster.</summary>
    /// <remarks>Check the load and the links of the nodes that hold the image, and <c>spec.uploads.rate</c>.</remarks>
    PeersTooSlow,

    /// <summary>
    /// The node that was downloading the blob has a poor link, or got much less than this node gets from the registry, or than
    /// <c>spec.relay.minRate</c>.
    /// </summary>
    /// <remarks>Check the network of that node, or lower <c>spec.relay.minRate</c>.</remarks>
    OriginTooSlow,

    /// <summary>
    /// The pull had waited for another node's download as long as it may: two minutes without a byte (40 s on containerd 1.7.0 to
    /// 1.7.9), or a <c>spec.relay.wait</c> below <c>2s</c>.
    /// </summary>
    /// <remarks>Check the registry's speed, or return <c>spec.relay.wait</c> to its default.</remarks>
    WaitLimit,

    /// <summary>Another node had sent corrupt data for the blob.</summary>
    /// <remarks><see href="alerts.md#peiliwrongbytes">Find the sender</see>, and check its disk and memory.</remarks>
    CorruptCopy,
}
