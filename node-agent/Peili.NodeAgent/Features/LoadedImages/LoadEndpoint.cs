using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Grpc.Core;
using Microsoft.AspNetCore.Http.Features;
using Peili.AgentApi.Reports.LoadedImages;
using Peili.Containerd;
using Peili.Hosting.Pages;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>Serves <see cref="LoadRoutes"/> on the operations listener.</summary>
internal sealed class LoadEndpoint(
    ImageStoreWatcher watcher, LoadKeeper keeper, LoadedNames names, ImageCollector collector, HeldCopies copies)
{
    private const string Scheme = "Bearer ";

    private const string DownloadRefusal = "image content needs the status.downloadToken of a LoadedImage that this node keeps. "
        + "Use the plugin and the operator of this agent's version, and run the command again";

    public static bool Has(HttpRequest request) =>
        request.Path.Value is { } path && (path == LoadRoutes.Missing || path.StartsWith(LoadRoutes.Blobs, StringComparison.Ordinal));

    public async Task HandleAsync(HttpContext http)
    {
        var path = http.Request.Path.Value!;
        Digest? blob = path != LoadRoutes.Missing && Digest.TryParse(path.AsSpan(LoadRoutes.Blobs.Length), out var digest) ? digest : null;
        PageSecurity.AddHeaders(http.Response);
        if (PageSecurity.Refuse(http) is var (status, reason))
        {
            await WriteAsync(http, status, reason);
        }
        else if (blob is not null && HttpMethods.IsGet(http.Request.Method))
        {
            await SendBlobAsync(http, blob.Value);
        }
        else if (FindUpload(http.Request) is not { } upload)
        {
            await WriteAsync(http, HttpStatusCode.Forbidden, "no LoadedImage permits an upload with this token to this node");
        }
        else if (blob is not null && HttpMethods.IsPut(http.Request.Method))
        {
            // An aborted request only ends the body. The write then ends in order, so that the next one finds its exact offset.
            await RunAsync(http, upload, token => ReceiveBlobAsync(http, upload, blob.Value, token), CancellationToken.None);
        }
        else if (path == LoadRoutes.Missing && HttpMethods.IsPost(http.Request.Method))
        {
            await RunAsync(http, upload, token => ListMissingAsync(http, upload, token), http.RequestAborted);
        }
        else
        {
            await WriteAsync(http, HttpStatusCode.BadRequest, $"use POST {LoadRoutes.Missing}, or GET or PUT {LoadRoutes.Blobs}DIGEST");
        }
    }

    private static async Task RunAsync(HttpContext http, Upload upload, Func<CancellationToken, Task> request, CancellationToken cancelled)
    {
        try
        {
            await upload.RunAsync(request, cancelled);
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or RpcException or UnauthorizedAccessException)
        {
            // A client reads no response before it has sent its whole body.
            if (http.Request.ContentLength <= http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize)
            {
                await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted)
                    .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await WriteAsync(http, upload.IsWithdrawn ? HttpStatusCode.Forbidden : StatusOf(failure), failure.Message);
        }
    }

    private static HttpStatusCode StatusOf(Exception failure)
    {
        if (failure is InvalidDataException)
        {
            return HttpStatusCode.UnprocessableEntity;
        }

        // containerd restarts, has not closed the earlier write yet, or has another offset. The plugin asks again.
        var call = failure as RpcException ?? failure.InnerException as RpcException;
        var mayPass = call?.StatusCode is StatusCode.Unavailable or StatusCode.OutOfRange;
        return mayPass ? HttpStatusCode.ServiceUnavailable : HttpStatusCode.InsufficientStorage;
    }

    private static Task WriteAsync(HttpContext http, HttpStatusCode status, string text)
    {
        var body = Encoding.UTF8.GetBytes(text);
        http.Response.StatusCode = (int)status;
        http.Response.ContentType = "text/plain";
        http.Response.ContentLength = body.Length;
        return http.Response.Body.WriteAsync(body, http.RequestAborted).AsTask();
    }

    private static string? TokenDigestOf(HttpRequest request) =>
        request.Headers.Authorization.ToString() is var header && header.StartsWith(Scheme, StringComparison.Ordinal)
            ? Digest.Of(SHA256.HashData(Encoding.UTF8.GetBytes(header[Scheme.Length..]))).ToString()
            : null;

    private Upload? FindUpload(HttpRequest request) => TokenDigestOf(request) is { } tokenDigest ? keeper.FindUpload(tokenDigest) : null;

    private async Task ListMissingAsync(HttpContext http, Upload upload, CancellationToken cancellationToken)
    {
        var collected = await collector.CollectAsync(upload.Image, upload.Hold, cancellationToken);
        upload.Missing = collected.Missing;
        if (collected.Missing.Count == 0)
        {
            await keeper.PinAsync(upload.Image, upload.Hold, collected.Blobs, cancellationToken);
            await upload.Hold.DeleteLeaseAsync(cancellationToken);
            upload.IsInterrupted = false;
        }

        var wantsOffsets = upload.IsInterrupted && http.Request.Query.ContainsKey(LoadRoutes.WithOffsets);
        var offsets = wantsOffsets ? await collector.ListPartialAsync(upload.Hold, cancellationToken) : null;
        await WriteAsync(http, HttpStatusCode.OK, string.Concat(collected.Missing.Select(LineOf)));

        string LineOf(Descriptor blob) => offsets?.GetValueOrDefault(blob.Digest) is > 0 and var offset
            ? string.Create(CultureInfo.InvariantCulture, $"{blob.Digest} {offset}\n")
            : $"{blob.Digest}\n";
    }

    private async Task ReceiveBlobAsync(HttpContext http, Upload upload, Digest digest, CancellationToken cancellationToken)
    {
        var blob = upload.Missing.FirstOrDefault(missing => missing.Digest == digest);
        var offset = 0L;
        var isValid = !http.Request.Query.TryGetValue(LoadRoutes.Offset, out var text)
            || long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out offset);
        if (!isValid || blob == default || blob.Size - offset != http.Request.ContentLength)
        {
            throw new InvalidDataException($"the image lacks no blob {digest} of this size");
        }

        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = blob.Size;
        try
        {
            await upload.TransferAsync(() => collector.StoreAsync(upload, blob, offset, http.Request.Body, cancellationToken), http.Abort);
        }
        catch (InvalidDataException wrong)
        {
            throw new InvalidDataException($"the content of {digest} does not match its digest, so the archive is corrupt", wrong);
        }
    }

    private async Task SendBlobAsync(HttpContext http, Digest digest)
    {
        var readable = TokenDigestOf(http.Request) is { } tokenDigest ? names.List.ListReadable(tokenDigest) : [];
        if (readable.Count == 0)
        {
            await WriteAsync(http, HttpStatusCode.Forbidden, DownloadRefusal);
            return;
        }

        var isHeld = readable.Any(image => copies.HasBlob(image.Digest, digest));
        using var blob = isHeld ? watcher.ContentStore?.TryOpenBlob(digest) : null;
        if (blob is null)
        {
            await WriteAsync(http, HttpStatusCode.NotFound, $"no loaded image of this repository on this node has {digest}");
            return;
        }

        http.Response.ContentType = "application/octet-stream";
        http.Response.ContentLength = blob.Length;
        await using var content = new FileStream(blob.Handle, FileAccess.Read, bufferSize: 0);
        await content.CopyToAsync(http.Response.Body, http.RequestAborted);
    }
}
