namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>The response of an upstream host, or the reason why there is none.</summary>
/// <param name="Outcome">The kind of response.</param>
/// <param name="Message">The host and its error, for logs and the status.</param>
internal sealed record HostAnswer(HostOutcome Outcome, string Message)
{
    /// <summary>The HTTP status; null if no response arrived, or if containerd does not report it.</summary>
    public int? Status { get; init; }

    /// <summary>The digest that the host named; null unless the agent made the request itself.</summary>
    public Digest? Digest { get; init; }

    /// <summary>The manifest, if this answer can replace the one that containerd would get; otherwise null.</summary>
    public Descriptor? Descriptor { get; init; }

    /// <summary>The URL of the host that has confirmed a manifest; null if none has.</summary>
    public string? ServedBy { get; init; }

    /// <summary>True if the response may be a web page. containerd does not report the content type of every response.</summary>
    public bool MayBePage { get; init; }

    /// <summary>True if a refusal may not be about the pull, as after a request without some of its credentials.</summary>
    public bool IsTentative { get; init; }

    /// <summary>True if the host has confirmed a manifest to the request's credentials, and to nothing else that it carried.</summary>
    public bool IsProof { get; init; }

    /// <summary>True for an earlier refusal of the same secret, which stands in for a probe.</summary>
    public bool IsRemembered { get; init; }

    /// <summary>True if the request is known to have carried no password, not even one of the node.</summary>
    public bool IsAnonymous { get; init; }

    /// <summary>True if the login has failed. containerd 2 ranks such an error below any host's status.</summary>
    public bool IsFromLogin { get; init; }

    /// <summary>True for the 404 of a host that never had the repository, if a later host has failed and never worked.</summary>
    public bool HasFailedHostBehind { get; init; }

    /// <summary>True if the host rejects the credentials for this repository.</summary>
    public bool IsDenied => this is { Outcome: HostOutcome.Refused, Status: 401 or 403, IsTentative: false };

    /// <summary>True if the refusal is known to be about the credentials. A web page may come from a filter.</summary>
    public bool RevokesGrant => IsDenied && !MayBePage && !IsRemembered;

    /// <summary>True if the host refuses this content to everybody, as Harbor does with a vulnerable image.</summary>
    public bool IsBlockedByPolicy => Status is 412 or 451;

    /// <summary>True if no client can use the host for this request.</summary>
    public bool IsOutage => Outcome is not (HostOutcome.Found or HostOutcome.Refused or HostOutcome.Missing);

    /// <summary>Classifies an HTTP status.</summary>
    public static HostAnswer OfStatus(int status, string message) => new(
        status switch
        {
            >= 200 and < 300 => HostOutcome.Found,
            404 => HostOutcome.Missing,
            429 => HostOutcome.RateLimited,
            408 or >= 500 => HostOutcome.ServerError,
            _ => HostOutcome.Refused,
        },
        message)
    { Status = status };
}
