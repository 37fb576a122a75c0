using System.Buffers.Binary;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Http.Features;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>
/// Discards the body of a POST, so that its sender can tell how fast this node receives. A GET returns the rate of
/// <see cref="LinkTestMeter"/> as a big-endian number.
/// </summary>
internal sealed class LinkTestEndpoint(LinkTestMeter meter, TimeProvider time)
{
    public const string Path = "/peili/v1/LinkTest";
    public const int MaxLength = 2 * 1024 * 1024;

    /// <summary>The sender waits for less than a second.</summary>
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    public static bool Has(HttpRequest request) => request.Path.Equals(Path, StringComparison.Ordinal);

    public Task HandleAsync(HttpContext http) => HttpMethods.IsGet(http.Request.Method) ? SendRateAsync(http) : ReceiveAsync(http);

    private async Task SendRateAsync(HttpContext http)
    {
        var reply = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(reply, meter.ReadRate());
        http.Response.ContentLength = reply.Length;
        await http.Response.Body.WriteAsync(reply, http.RequestAborted);
    }

    private async Task ReceiveAsync(HttpContext http)
    {
        if (!ProtobufBody.IsPost(http, minLength: 1, MaxLength, out var length))
        {
            return;
        }

        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = length;
        http.Response.ContentLength = 0;
        if (length == 1)
        {
            // The sender only opens a connection, which must not replace the last measurement.
            return;
        }

        using var deadline = new CancellationTokenSource(s_timeout, time);
        meter.Begin();
        try
        {
            await DiscardAsync(http.Request.BodyReader, deadline.Token);
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException)
        {
            // The sender has stopped waiting.
            http.Abort();
        }
        finally
        {
            meter.End();
        }
    }

    private async Task DiscardAsync(PipeReader body, CancellationToken cancellationToken)
    {
        ReadResult read;
        do
        {
            read = await body.ReadAsync(cancellationToken);
            meter.Add(read.Buffer.Length);
            body.AdvanceTo(read.Buffer.End);
        }
        while (!read.IsCompleted);
    }
}
