namespace Peili.Tiers;

/// <summary>What a test needs from the machine. Each tier includes the needs of those before it.</summary>
public enum Tier
{
    /// <summary>Only the .NET SDK.</summary>
    Unit,

    /// <summary>Real programs: our own, containerd, an API server, a browser, or a client such as Helm.</summary>
    Integration,

    /// <summary>Real nodes in namespaces or containers, which need root.</summary>
    Nodes,
}
