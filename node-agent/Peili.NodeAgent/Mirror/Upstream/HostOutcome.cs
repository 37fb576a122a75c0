namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>
/// The result of a request to an upstream host. The first three are answers; all others are outages, and their names appear in the status.
/// </summary>
internal enum HostOutcome
{
    /// <summary>The host has the content.</summary>
    Found,

    /// <summary>The host rejects the client: 401, 403, another 4xx, or a missing client certificate.</summary>
    Refused,

    /// <summary>The host responds with 404.</summary>
    Missing,

    /// <summary>The host or its token server responds with 429.</summary>
    RateLimited,

    /// <summary>The host or its token server responds with 408 or 5xx.</summary>
    ServerError,

    /// <summary>The name does not resolve, or the connection fails.</summary>
    Unreachable,

    /// <summary>The host does not respond in time.</summary>
    Timeout,

    /// <summary>The TLS handshake fails, or the certificate is invalid.</summary>
    TlsFailure,

    /// <summary>Something other than a registry responds, such as a filter with a web page.</summary>
    NotARegistry,
}
