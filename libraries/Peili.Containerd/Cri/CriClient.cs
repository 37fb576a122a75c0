using Grpc.Core;
using Peili.Containerd.Api.Cri;
using Peili.Containerd.Calls;

namespace Peili.Containerd.Cri;

/// <summary>
/// Kubernetes' container runtime interface, version 1, on containerd's socket: what kubelet speaks. Every method throws
/// <see cref="RpcException"/> when containerd cannot be reached or refuses, and <see cref="OperationCanceledException"/> when its token fires.
/// </summary>
public sealed class CriClient : IDisposable
{
    private static readonly TimeSpan s_statusTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromMinutes(5);

    private readonly SocketChannel _channel;

    /// <summary>Makes a client. Nothing is connected yet.</summary>
    /// <param name="socketPath">The absolute path of containerd's socket.</param>
    /// <exception cref="ArgumentException">The path cannot be that of a socket.</exception>
    public CriClient(string socketPath) => _channel = new SocketChannel(socketPath);

    /// <summary>The settings that the CRI plugin runs with; null when this containerd does not tell.</summary>
    public async Task<RunningSettings?> GetSettingsAsync(CancellationToken cancellationToken = default)
    {
        var status = await new RuntimeService.RuntimeServiceClient(_channel.Calls).StatusAsync(new StatusRequest { Verbose = true }, SocketChannel.Within(s_statusTimeout, cancellationToken));
        return status.Info.TryGetValue("config", out var json) ? RunningSettings.FromStatus(json) : null;
    }

    /// <summary>Returns the images of all containers, running or not. containerd has an image of each of these names.</summary>
    public async Task<IReadOnlyList<string>> ListContainerImagesAsync(CancellationToken cancellationToken = default)
    {
        var response = await new RuntimeService.RuntimeServiceClient(_channel.Calls)
            .ListContainersAsync(new ListContainersRequest(), SocketChannel.Within(s_statusTimeout, cancellationToken));
        return [.. response.Containers.Select(container => container.ImageRef).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Returns the host's directory of the default snapshotter; empty if containerd reports none.</summary>
    public async Task<string> GetImageFileSystemAsync(CancellationToken cancellationToken = default)
    {
        var response = await new ImageService.ImageServiceClient(_channel.Calls)
            .ImageFsInfoAsync(new ImageFsInfoRequest(), SocketChannel.Within(s_statusTimeout, cancellationToken));
        return response.ImageFilesystems.FirstOrDefault()?.FsId?.Mountpoint ?? "";
    }

    /// <summary>Pulls an image as kubelet does.</summary>
    public Task PullImageAsync(string reference, CancellationToken cancellationToken = default) =>
        PullImageAsync(reference, PullCredentials.None, cancellationToken);

    /// <summary>Pulls an image as kubelet does for a pod with these credentials.</summary>
    public async Task PullImageAsync(string reference, PullCredentials credentials, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(credentials);
        var request = new PullImageRequest { Image = new ImageSpec { Image = reference }, Auth = credentials.ToAuthConfig() };
        await new ImageService.ImageServiceClient(_channel.Calls)
            .PullImageAsync(request, SocketChannel.Within(s_pullTimeout, cancellationToken));
    }

    /// <inheritdoc/>
    public void Dispose() => _channel.Dispose();
}
