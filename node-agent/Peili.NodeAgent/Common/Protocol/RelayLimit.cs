namespace Peili.NodeAgent.Common.Protocol;

/// <summary>What limits the rate at which a node gets a blob. The numbers are sent to other agents.</summary>
internal enum RelayLimit
{
    /// <summary>It waits for its own parent.</summary>
    Parent = 0,

    /// <summary>It heads a chain: its source is the registry, or a node that had the blob before the rollout.</summary>
    Root = 1,

    /// <summary>Its parent has bytes that have not arrived yet.</summary>
    Backlog = 2,

    /// <summary>It has had the whole blob for a while.</summary>
    None = 3,
}
