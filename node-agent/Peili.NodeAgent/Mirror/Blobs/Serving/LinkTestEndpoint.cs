using Microsoft.AspNetCore.Http.Features;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>Discards a body, so that its sender can tell how fast this node receives.</summary>
internal sealed class LinkTestEndpoint(TimeProvider time)
{
    public const string Path = "/peili/v1/LinkTest";
    public const int MaxLength = 2 * 1024 * 1024;

    /// <summary>The sender waits for less than a second.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    public static bool Has(HttpRequest request) => request.Path.Equals(Path, StringComparison.Ordinal);

    public async Task HandleAsync(HttpContext http)
    {
        if (!ProtobufBody.IsPost(http, minLength: 1, MaxLength, out var length))
        {
            return;
        }

        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = length;
        using var deadline = new CancellationTokenSource(s_timeout, time);
        try
        {
            await http.Request.Body.CopyToAsync(Stream.Null, deadline.Token);
            http.Response.ContentLength = 0;
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException)
        {
            // The sender has its result: this link is slow.
            http.Abort();
        }
    }
}
