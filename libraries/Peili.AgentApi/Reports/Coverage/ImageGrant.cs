namespace Peili.AgentApi.Reports.Coverage;

/// <summary>Who gets an image in an outage while <c>--private-images</c> is <c>Verified</c>.</summary>
internal enum ImageGrant
{
    /// <summary>Nobody: the registry has accepted no pull of the repository.</summary>
    None,

    /// <summary>Pulls with credentials that the registry has accepted for the repository.</summary>
    Credentials,

    /// <summary>Every pull: the repository is public, or its credentials belong to the node.</summary>
    Everybody,
}
