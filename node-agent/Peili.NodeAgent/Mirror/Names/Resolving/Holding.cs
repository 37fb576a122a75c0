namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>Whether the cluster holds a manifest, and under which name. Later values say more.</summary>
internal enum Holding
{
    /// <summary>No node holds it.</summary>
    None,

    /// <summary>Nodes hold it, but from other registries or repositories.</summary>
    OtherName,

    /// <summary>A holder has not answered in time, and none of the others has the name.</summary>
    Unanswered,

    /// <summary>A node has it from the registry and repository of the request.</summary>
    Named,
}
