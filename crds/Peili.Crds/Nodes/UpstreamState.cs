namespace Peili.Crds;

/// <summary>Whether an upstream registry serves a node.</summary>
public enum UpstreamState
{
    /// <summary>The registry responds.</summary>
    Up,

    /// <summary>The registry fails, or limits the rate of pulls.</summary>
    Down,
}
