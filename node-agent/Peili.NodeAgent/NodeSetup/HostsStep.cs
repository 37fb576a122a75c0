namespace Peili.NodeAgent.NodeSetup;

/// <summary>What was done with containerd's hosts.</summary>
internal enum HostsStep
{
    /// <summary>Nothing yet.</summary>
    Pending,

    /// <summary>Ours are in front.</summary>
    Mirrored,

    /// <summary>They are as they were found, for the operator left this node.</summary>
    Released,

    /// <summary>They cannot be written.</summary>
    Failed,

    /// <summary>They are as they were found, because containerd did not reach the registry with ours.</summary>
    Reverted,

    /// <summary>They are as they were found, because the agent only inspects the node.</summary>
    NotWritten,
}
