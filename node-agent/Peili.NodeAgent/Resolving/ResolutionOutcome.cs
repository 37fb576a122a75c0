namespace Peili.NodeAgent.Resolving;

/// <summary>The decisions of the <see cref="Resolver"/>.</summary>
internal enum ResolutionOutcome
{
    /// <summary>The nodes resolve the name.</summary>
    Nodes,

    /// <summary>The registry resolves it.</summary>
    Registry,

    /// <summary>No node holds the image under that name.</summary>
    NotHeld,

    /// <summary>The request has no right to a probe. containerd's next one, which carries the registry secret, has.</summary>
    Deferred,
}
