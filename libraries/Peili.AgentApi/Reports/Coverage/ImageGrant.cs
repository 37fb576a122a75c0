namespace Peili.AgentApi.Reports.Coverage;

/// <summary>Who gets an image in an outage while <c>--private-images</c> is <c>Verified</c>.</summary>
internal enum ImageGrant
{
    /// <summary>Nobody: no grant covers the image.</summary>
    None,

    /// <summary>Pulls with credentials that the registry has accepted for the repository.</summary>
    Credentials,

    /// <summary>Every pull: the image is public or imported, or this pool's pods need no secret for it.</summary>
    Everybody,
}
