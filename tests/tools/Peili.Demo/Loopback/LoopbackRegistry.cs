using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Network;

namespace Peili.Demo.Loopback;

/// <summary>A read-only registry with one image (OCI distribution specification, "Pull"). It needs no other program.</summary>
internal sealed class LoopbackRegistry : IAsyncDisposable
{
    private readonly PushedImage _image;
    private readonly WebApplication _server;

    public LoopbackRegistry(PushedImage image)
    {
        _image = image;
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(kestrel => kestrel.Listen(Address));
        _server = builder.Build();
        _server.Run(AnswerAsync);
    }

    public IPEndPoint Address { get; } = FreePort.Find();

    public ConcurrentQueue<(string Request, long BodyBytes)> AccessLog { get; } = new();

    public Task StartAsync(CancellationToken cancellationToken) => _server.StartAsync(cancellationToken);

    /// <summary>Closes the port and all connections.</summary>
    public Task StopAsync(CancellationToken cancellationToken) => _server.StopAsync(cancellationToken);

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private async Task AnswerAsync(HttpContext http)
    {
        var path = http.Request.Path.Value ?? "";
        var blob = Find(path);
        var bodyBytes = blob is not null && HttpMethods.IsGet(http.Request.Method) ? blob.Size : 0;
        AccessLog.Enqueue(($"{http.Request.Method} {path}", bodyBytes));
        http.Response.Headers["Docker-Distribution-Api-Version"] = "registry/2.0";
        if (blob is null)
        {
            http.Response.StatusCode = path == "/v2/" ? StatusCodes.Status200OK : StatusCodes.Status404NotFound;
            return;
        }

        http.Response.ContentType = blob.MediaType;
        http.Response.ContentLength = blob.Size;
        http.Response.Headers["Docker-Content-Digest"] = blob.Digest;
        if (bodyBytes > 0)
        {
            await http.Response.SendFileAsync(_image.Image.PathOf(blob), http.RequestAborted);
        }
    }

    private BlobDescriptor? Find(string path)
    {
        var repository = $"/v2/{_image.Repository}";
        if (path == $"{repository}/manifests/{_image.Tag}")
        {
            return _image.Image.Root;
        }

        return _image.Image.Blobs.FirstOrDefault(
            blob => path == $"{repository}/manifests/{blob.Digest}" || path == $"{repository}/blobs/{blob.Digest}");
    }
}
