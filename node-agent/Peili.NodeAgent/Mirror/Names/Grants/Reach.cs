namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>The holders that take part in an exchange of grants.</summary>
internal enum Reach
{
    /// <summary>Those of one lookup: three at most.</summary>
    Few,

    /// <summary>Some of each zone, which pass a change on within their zones.</summary>
    EveryZone,

    /// <summary>All that can be found.</summary>
    All,
}
