namespace Peili.NodeAgent.Common.Protocol;

/// <summary>One well-formed pull request on its way through the agent.</summary>
/// <param name="Http">Request and response.</param>
/// <param name="Listener">Who asks.</param>
/// <param name="Content">For what.</param>
/// <param name="Range">Part of it; null for all.</param>
/// <param name="Asked">When it came, a <see cref="TimeProvider.GetTimestamp"/>.</param>
internal sealed record MirrorRequest(HttpContext Http, Listener Listener, ContentRequest Content, ByteRange? Range, long Asked)
{
    /// <summary>Whether the path names the registry: the client is not containerd, and has no next host.</summary>
    public bool IsNamed { get; init; }

    /// <summary>
    /// The last step before a manifest is sent; null for none. It gets the holder's <see cref="LastPullHeader"/>, and returns false if it
    /// has set another response.
    /// </summary>
    public Func<TimeSpan?, Task<bool>>? ApproveAsync { get; init; }

    /// <summary>Returns true once the agent is too short of CPU for this request, and its client can go elsewhere.</summary>
    public Func<bool> ShouldLeave { get; init; } = static () => false;

    public RequestKind Kind => Content switch
    {
        { Digest: null } => RequestKind.Tag,
        { Path.Kind: ContentKind.Manifest } => RequestKind.Manifest,
        _ => RequestKind.Blob,
    };

    public bool IsHead => HttpMethods.IsHead(Http.Request.Method);

    public HttpMethod Method => IsHead ? HttpMethod.Head : HttpMethod.Get;

    public HttpResponse Response => Http.Response;

    /// <summary>True once the client has gone; nothing written reaches anybody any more.</summary>
    public bool IsAbandoned => Http.RequestAborted.IsCancellationRequested;
}
