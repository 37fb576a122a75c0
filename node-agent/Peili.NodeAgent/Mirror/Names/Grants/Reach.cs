namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>The holders that take part in an exchange of grants.</summary>
internal enum Reach
{
    /// <summary>Those of one lookup: three at most.</summary>
    Few,

    /// <summary>All that can be found.</summary>
    All,
}
