using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Number of nodes by state.</summary>
public sealed record ImageSetNodes
{
    /// <summary>Number of nodes that need images.</summary>
    [Range(0, int.MaxValue)]
    public int Wanted { get; init; }

    /// <summary>Number of nodes with all of their images.</summary>
    [Range(0, int.MaxValue)]
    public int Ready { get; init; }

    /// <summary>Number of nodes that are pulling or staging.</summary>
    [Range(0, int.MaxValue)]
    public int Pulling { get; init; }

    /// <summary>Number of nodes whose last pull failed. The pull is retried.</summary>
    [Range(0, int.MaxValue)]
    public int Failed { get; init; }

    /// <summary>Number of selected nodes that cannot have images: no agent can run there, or it does not respond. The other numbers leave them out.</summary>
    [Range(0, int.MaxValue)]
    public int Unavailable { get; init; }
}
