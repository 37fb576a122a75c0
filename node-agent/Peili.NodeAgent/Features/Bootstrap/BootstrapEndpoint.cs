using System.Collections.Concurrent;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Serving;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>
/// The pull API for new nodes. It needs no credentials, and serves only the parts of the configured images, by digest. Every other
/// request gets the same 404, which reveals nothing about the cluster's images and sends containerd to its next host.
/// </summary>
internal sealed partial class BootstrapEndpoint(
    BootstrapOptions options,
    BootstrapCatalog catalog,
    BootstrapSources sources,
    BlobSender sender,
    IHostApplicationLifetime lifetime,
    TimeProvider time,
    ILogger<BootstrapEndpoint> logger) : IDisposable
{
    /// <summary>Each transfer can hold half a mebibyte of buffers.</summary>
    private const int MaxTransfers = 32;

    /// <summary>The bytes that each request counts as, so that the rate also limits requests without a body.</summary>
    private const int RequestCost = 32 * 1024;

    private static readonly RegistryError s_notFound = RegistryError.NotFound("this address serves only the images that start a new node");

    private readonly UploadRate _rate = new(options.Rate, time);
    private readonly SemaphoreSlim _transfers = new(MaxTransfers);
    private readonly ConcurrentDictionary<BootstrapPart, bool> _reported = new();

    public async Task HandleAsync(HttpContext http)
    {
        // An idle connection would keep one of the listener's places.
        http.Response.Headers.Connection = "close";
        if (!await TryPayAsync(RequestCost) || await FindAsync(http) is not { } part || !await TrySendAsync(http, part))
        {
            await RegistryResponses.WriteErrorAsync(http, s_notFound);
        }
    }

    public void Dispose() => _transfers.Dispose();

    private async ValueTask<BootstrapPart?> FindAsync(HttpContext http) =>
        (HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method))
        && RegistryPath.TryParse(http.Request.Path.Value ?? string.Empty, out var path, out _)
            ? await catalog.FindAsync(path, http.Request.Query["ns"], http.RequestAborted)
            : null;

    /// <summary>Returns false if nothing was written.</summary>
    private async Task<bool> TrySendAsync(HttpContext http, BootstrapPart part)
    {
        // The new node is a peer for the statistics and for --upload-rate.
        var range = ByteRange.Parse(http.Request.Headers.Range);
        var request = new MirrorRequest(http, Listener.Peer, part.Content, range, time.GetTimestamp());
        if (request.IsHead || (range is not null && range.Value.Of(part.Length) is null))
        {
            RegistryResponses.Begin(request, part.Content.Digest!.Value, part.ContentType, part.Length);
            return true;
        }

        // containerd repeats a 429 at once and then gives up, so clients wait instead.
        if (!await _transfers.WaitAsync(TransferTiming.MaxHeaderDelay - TransferTiming.OutageTimeout, http.RequestAborted))
        {
            return false;
        }

        try
        {
            return await TrySendBodyAsync(request, part);
        }
        finally
        {
            _transfers.Release();
        }
    }

    private async Task<bool> TrySendBodyAsync(MirrorRequest request, BootstrapPart part)
    {
        using var body = await sources.OpenAsync(part, request.Range, request.Http.RequestAborted);
        if (body is not null)
        {
            await sender.SendAsync(request, part.Content.Digest!.Value, part.ContentType, part.Length, ReadAsync, upload: null);
            return true;

            async ValueTask<int> ReadAsync(Memory<byte> buffer, long offset) =>
                await TryPayAsync(buffer.Length) ? await body.ReadAsync(buffer, offset) : 0;
        }

        if (!request.IsAbandoned && _reported.TryAdd(part, true))
        {
            LogMissing(part.Content.QualifiedName);
        }

        return false;
    }

    /// <summary>
    /// Waits for the rate; false if the agent stops. It waits also if the client has left. Otherwise clients that come and go could
    /// run up a debt without limit, for which later ones would wait.
    /// </summary>
    private async ValueTask<bool> TryPayAsync(int bytes)
    {
        try
        {
            await _rate.WaitAsync(bytes, lifetime.ApplicationStopping);
            return true;
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    [LoggerMessage(EventId = 1301, Level = LogLevel.Warning, Message =
        "A new node needs {Content}, which no reachable node holds. Keep the image on some nodes with an ImageSet")]
    private partial void LogMissing(string content);
}
