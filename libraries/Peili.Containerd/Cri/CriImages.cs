using Grpc.Core;
using Peili.Containerd.Api.Cri;

namespace Peili.Containerd.Cri;

/// <summary>The images as kubelet sees them. All methods throw <see cref="RpcException"/> if containerd fails.</summary>
public sealed class CriImages(ContainerdClient client)
{
    private readonly ImageService.ImageServiceClient _images = new(client.Calls);

    /// <summary>Returns true if kubelet can use a name. The CRI plugin learns of a new name by an event, so with a delay.</summary>
    public async Task<bool> ContainsAsync(string name, CancellationToken cancellationToken)
    {
        var response = await _images.ImageStatusAsync(RequestFor(name), client.SlowCall(lease: null, cancellationToken));
        return response.Image is not null;
    }

    /// <summary>Removes an image with all its names, as kubelet does.</summary>
    public async Task RemoveAsync(string name, CancellationToken cancellationToken) =>
        await _images.RemoveImageAsync(RequestFor(name), client.SlowCall(lease: null, cancellationToken));

    private static ImageRequest RequestFor(string name) => new() { Image = new ImageSpec { Image = name } };
}
