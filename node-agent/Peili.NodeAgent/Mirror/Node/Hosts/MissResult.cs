namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>The result of a pull that no node and no mirror can serve.</summary>
internal enum MissResult
{
    /// <summary>The pull proves nothing: containerd has no CRI or did not respond, or a mirror ended the pull.</summary>
    Unknown,

    /// <summary>containerd contacted the registry.</summary>
    Reached,

    /// <summary>containerd failed the pull without contacting the registry.</summary>
    Lost,
}
