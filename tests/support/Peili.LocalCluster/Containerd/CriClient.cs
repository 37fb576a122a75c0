using System.Diagnostics;
using System.Net;
using Grpc.Core;
using Peili.Containerd.Calls;
using Peili.LocalCluster.Containerd.Cri;

namespace Peili.LocalCluster.Containerd;

/// <summary>Kubernetes' container runtime interface, version 1, on containerd's socket: what kubelet pulls images through.</summary>
internal sealed class CriClient : IDisposable
{
    private readonly SocketChannel _channel;
    private readonly ImageService.ImageServiceClient _images;

    public CriClient(string socket)
    {
        _channel = new SocketChannel(socket);
        _images = new ImageService.ImageServiceClient(_channel.Calls);
    }

    public void Dispose() => _channel.Dispose();

    internal async Task<PullResult> PullAsync(string reference, NetworkCredential? credentials, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        try
        {
            var request = new PullImageRequest { Image = Spec(reference) };
            if (credentials is not null)
            {
                request.Auth = new AuthConfig { Username = credentials.UserName, Password = credentials.Password };
            }

            var response = await _images.PullImageAsync(request, SocketChannel.Within(timeout, cancellationToken));
            return new PullResult(null, Stopwatch.GetElapsedTime(started), response.ImageRef);
        }
        catch (RpcException exception)
        {
            return new PullResult(exception.Message, Stopwatch.GetElapsedTime(started), "");
        }
    }

    internal async Task<ImageStatus?> StatusAsync(string reference, CancellationToken cancellationToken)
    {
        var request = new ImageStatusRequest { Image = Spec(reference) };
        var response = await _images.ImageStatusAsync(request, Options(cancellationToken));
        return response.Image is { } image ? new ImageStatus(image.Id, [.. image.RepoTags], [.. image.RepoDigests], image.Pinned) : null;
    }

    internal async Task RemoveAsync(string reference, CancellationToken cancellationToken) =>
        await _images.RemoveImageAsync(new RemoveImageRequest { Image = Spec(reference) }, Options(cancellationToken));

    /// <summary>Whether the CRI answers yet: after a start, the socket is there before it does.</summary>
    internal async Task<bool> AnswersAsync(CancellationToken cancellationToken)
    {
        try
        {
            await _images.ListImagesAsync(new ListImagesRequest(), Options(cancellationToken));
            return true;
        }
        catch (RpcException)
        {
            return false;
        }
    }

    private static ImageSpec Spec(string reference) => new() { Image = reference };

    private static CallOptions Options(CancellationToken cancellationToken) => SocketChannel.Within(TimeSpan.FromSeconds(60), cancellationToken);
}
