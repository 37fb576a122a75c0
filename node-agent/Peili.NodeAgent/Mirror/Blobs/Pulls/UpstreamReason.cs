namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>The reason why containerd was sent to the registry for a blob.</summary>
internal enum UpstreamReason
{
    /// <summary>No node had the blob, and no node was downloading it. This is normal for the first pull of an image.</summary>
    /// <remarks>
    /// If other nodes should have it, run <c>kubectl peili locate IMAGE</c>. An <see href="../images.md">ImageSet</see> keeps copies.
    /// </remarks>
    NotInCluster,

    /// <summary>The nodes that had the blob have failed, did not respond, or have just stopped.</summary>
    /// <remarks>Check their agents, their load, and TCP 29951. The log line <c>Avoiding peer</c> names those that run.</remarks>
    PeerFailed,

    /// <summary>Slow or failed nodes had delayed the pull so much that the registry was likely to be faster.</summary>
    /// <remarks>Check the load and the links of the nodes that hold the image, and <c>spec.uploads.rate</c>.</remarks>
    PeersTooSlow,

    /// <summary>
    /// The node that was downloading the blob has a poor link, or got much less than this node gets from the registry, or missed
    /// <c>spec.relay.minRate</c> by more than 256Ki.
    /// </summary>
    /// <remarks>Check the network of that node, or lower <c>spec.relay.minRate</c>.</remarks>
    OriginTooSlow,

    /// <summary>
    /// The pull had waited for another node's download as long as it may: two minutes without a byte (40 s on containerd 1.7.0 to
    /// 1.7.9).
    /// </summary>
    /// <remarks>Check the registry's speed.</remarks>
    WaitLimit,

    /// <summary>Another node had sent corrupt data for the blob.</summary>
    /// <remarks><see href="alerts.md#peiliwrongbytes">Find the cause</see> in the agent's log.</remarks>
    CorruptCopy,

    /// <summary>No holder was found, but too few agents answered in time to be sure. This is normal while agents start.</summary>
    /// <remarks>If it lasts, see <see href="alerts.md#peilislowlookups">slow lookups</see>.</remarks>
    SearchIncomplete,

    /// <summary>This node's agent got too little CPU, and stepped aside. The pulls of the next seconds are not listed.</summary>
    /// <remarks>Raise the CPU limit in <c>spec.agent.resources</c>. If there is none, raise the CPU request.</remarks>
    AgentStarved,
}
