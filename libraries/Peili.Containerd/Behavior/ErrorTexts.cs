namespace Peili.Containerd;

/// <summary>The phrases that the agent matches in containerd's pull errors. Check these for each new release.</summary>
public static class ErrorTexts
{
    /// <summary>The registry rejected the authorization.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/resolver.go#L322"/>
    public const string AccessDenied = "pull access denied";

    /// <summary>The login has failed, so a status in the error is that of the token server.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.4/core/remotes/docker/resolver.go#L658"/>
    public const string LoginFailed = "failed to authorize";

    /// <summary>The token server's JSON has no token.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/auth/fetch.go#L38"/>
    public const string TokenMissing = "did not include a token";

    /// <summary>The token server's response is not the expected JSON.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/auth/fetch.go#L148"/>
    public const string TokenUndecodable = "unable to decode token response";

    /// <summary>A token request without credentials got no response.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/authorizer.go#L345"/>
    public const string AnonymousTokenRequestFailed = "failed to fetch anonymous token: Get ";

    /// <summary>A token request with credentials got no response.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/authorizer.go#L311"/>
    public const string OAuthTokenRequestFailed = "failed to fetch oauth token: Post ";

    /// <summary>A request to a host got no response.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/resolver.go#L663"/>
    public const string RequestFailed = "failed to do request";

    /// <summary>A host exceeded the redirect limit.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/resolver.go#L650"/>
    public const string TooManyRedirects = "stopped after 10 redirects";

    /// <summary>The content exceeds the size limit of manifests.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/resolver.go#L420"/>
    public const string ManifestTooLarge = " byte manifest for ";

    /// <summary>A host responded with 404.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/docker/resolver.go#L336"/>
    public const string NotFoundSuffix = ": not found";

    /// <summary>The name resolved to content without bytes.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/handlers.go#L156"/>
    public const string EmptyContent = "reports content size of zero";

    /// <summary>An image verifier rejected the image or failed.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/transfer/local/pull.go#L81"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/transfer/local/pull.go#L90"/>
    public const string VerifierPattern = @"image verifier \S+ (blocked pull|returned error)";

    /// <summary>A server responded with an HTTP error, which the group <c>status</c> captures.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/remotes/errors/errors.go#L43"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v1.6.20/remotes/errors/errors.go#L36"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v1.6.20/remotes/docker/resolver.go#L302"/>
    public const string StatusPattern =
        @"(unexpected status( from \w+ request to \S+| code \S+)?|status code \[[^\]]*\]): (?<status>[1-5][0-9][0-9])\b";

    /// <summary>The prefixes that gRPC and containerd put before the cause.</summary>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/internal/cri/server/images/image_pull.go#L282"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/client/pull.go#L198"/>
    /// <seealso href="https://github.com/containerd/containerd/blob/v2.3.0/core/transfer/local/pull.go#L62"/>
    public const string PreamblePattern =
        """(rpc error: code = \w+ desc = |failed to (pull and unpack image|resolve reference|resolve image|do request)( "[^"]*")?: )""";
}
