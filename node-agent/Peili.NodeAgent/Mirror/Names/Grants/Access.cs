namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>What the grants of a repository say of certain credentials.</summary>
internal enum Access
{
    /// <summary>The repository has no grants.</summary>
    Unknown,

    /// <summary>The repository has grants, but only for other credentials.</summary>
    Denied,

    /// <summary>The registry has accepted these credentials or the pool's, or the image was imported.</summary>
    Granted,

    /// <summary>The registry has accepted a pull without any credentials.</summary>
    Public,
}
