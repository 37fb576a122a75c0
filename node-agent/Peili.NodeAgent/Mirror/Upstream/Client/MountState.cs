namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>How far a pod's mount of a single file shows the node's file.</summary>
internal enum MountState
{
    /// <summary>It is the node's file, and follows edits.</summary>
    Live,

    /// <summary>The node's path is a link, and the mount has what was its target. Nothing shows if the link gets another.</summary>
    Linked,

    /// <summary>The node has put another file in its place, or the pod has no such mount.</summary>
    Detached,
}
