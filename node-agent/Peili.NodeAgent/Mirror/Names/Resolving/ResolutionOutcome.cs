namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>The decisions of the <see cref="Resolver"/>.</summary>
internal enum ResolutionOutcome
{
    /// <summary>The nodes resolve the name.</summary>
    Nodes,

    /// <summary>The registry resolves it.</summary>
    Registry,

    /// <summary>No node holds the image under that name.</summary>
    NotHeld,

    /// <summary>The name has no registry, and no image of that name is loaded.</summary>
    NotLoaded,
}
