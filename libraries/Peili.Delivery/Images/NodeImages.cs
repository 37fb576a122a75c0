using System.Globalization;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Delivery.Api;

namespace Peili.Delivery.Images;

/// <summary>The images of a node. All methods throw <see cref="DeliveryException"/> if containerd fails.</summary>
internal sealed class NodeImages(ContainerdPipe pipe)
{
    /// <summary>Keeps kubelet's garbage collection away, from containerd 1.6.22 and 1.7.3 on.</summary>
    private const string PinLabel = "io.cri-containerd.pinned";

    private const int MaxStatusAttempts = 150;
    private static readonly TimeSpan s_statusInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>containerd frees the blobs of a copy that was cut off after this time.</summary>
    private static readonly TimeSpan s_leaseDuration = TimeSpan.FromHours(1);

    private readonly Api.Images.ImagesClient _images = new(pipe.Channel);
    private readonly Leases.LeasesClient _leases = new(pipe.Channel);
    private readonly ImageService.ImageServiceClient _cri = new(pipe.Channel);

    public NodeContent Content { get; } = new(pipe);

    /// <summary>Returns if containerd responds.</summary>
    public Task ProbeAsync(CancellationToken cancellationToken) => ListOwnAsync(cancellationToken);

    /// <summary>Returns the target of a name as containerd spells it; null if the node lacks the name.</summary>
    public async Task<Descriptor?> FindAsync(string name, CancellationToken cancellationToken) =>
        (await ListAsync($"name==\"{name}\"", cancellationToken)) is [{ Target: { } target }, ..]
            ? new Descriptor(target.MediaType, target.Digest, target.Size)
            : null;

    /// <summary>
    /// Writes the blobs that the node lacks, then the name. Returns when kubelet can use the image. containerd unpacks it then.
    /// </summary>
    /// <param name="name">The name as containerd spells it. Peili's own images are pinned.</param>
    /// <param name="content">The image.</param>
    /// <param name="read">The source of its blobs.</param>
    /// <param name="sent">Receives the size of each block that was sent.</param>
    /// <param name="cancellationToken">Cancels the copy.</param>
    public async Task ImportAsync(string name, ImageContent content, ReadBlob read, Action<int> sent, CancellationToken cancellationToken)
    {
        var lease = new LeaseRequest { Id = $"peili-delivery-{Guid.NewGuid():N}" };
        var expiring = lease.Clone();
        expiring.Labels["containerd.io/gc.expire"] =
            (DateTime.UtcNow + s_leaseDuration).ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        await CallAsync("create a lease", options => _leases.CreateAsync(expiring, options), cancellationToken);
        try
        {
            foreach (var blob in content.Blobs)
            {
                await Content.WriteAsync(blob, lease.Id, read, sent, cancellationToken);
            }

            var layers = content.Layers.Select((layer, number) => (string.Create(CultureInfo.InvariantCulture, $"l.{number}"), layer));
            await Content.ReferAsync(content.Manifest, layers.Append(("config", content.Config)), cancellationToken);
            if (content.Index is { } index)
            {
                await Content.ReferAsync(index, [("m.peili", content.Manifest)], cancellationToken);
            }

            await SetNameAsync(name, content.Target, cancellationToken);
        }
        finally
        {
            await ReleaseAsync(lease);
        }

        await WaitForCriAsync(name, cancellationToken);
    }

    /// <summary>Leaves Peili's images of other versions to kubelet's garbage collection. Pods may still use them.</summary>
    public async Task UnpinAllButAsync(OwnImages current, CancellationToken cancellationToken)
    {
        foreach (var image in await ListOwnAsync(cancellationToken))
        {
            if (!OwnImages.Programs.Any(program => current.NameOf(program) == image.Name) && image.Labels.Remove(PinLabel))
            {
                var request = new ImageRequest { Image = image, UpdateMask = new FieldMask { Paths = { "labels" } } };
                await CallAsync($"unpin {image.Name}", options => _images.UpdateAsync(request, options), cancellationToken);
            }
        }
    }

    /// <summary>Removes Peili's own images of all versions.</summary>
    public async Task RemoveOwnAsync(CancellationToken cancellationToken)
    {
        foreach (var image in await ListOwnAsync(cancellationToken))
        {
            await CallAsync($"remove {image.Name}", options => _cri.RemoveImageAsync(CriRequest(image.Name), options), cancellationToken);
        }
    }

    private static CriImageRequest CriRequest(string name) => new() { Image = new ImageSpec { Image = name } };

    private async Task SetNameAsync(string name, Descriptor target, CancellationToken cancellationToken)
    {
        var image =
            new Image { Name = name, Target = new Target { MediaType = target.MediaType, Digest = target.Digest, Size = target.Size } };
        image.Labels["io.cri-containerd.image"] = "managed";
        if (OwnImages.IsOwn(name))
        {
            image.Labels[PinLabel] = "pinned";
        }

        var request = new ImageRequest { Image = image };
        await pipe.RunAsync(
            $"create {name}",
            async () =>
            {
                try
                {
                    return await _images.CreateAsync(request, ContainerdPipe.Options(cancellationToken));
                }
                catch (RpcException exists) when (exists.StatusCode == StatusCode.AlreadyExists)
                {
                    return await _images.UpdateAsync(request, ContainerdPipe.Options(cancellationToken));
                }
            },
            cancellationToken);
    }

    /// <summary>containerd's CRI plugin learns of a new image by an event.</summary>
    private async Task WaitForCriAsync(string name, CancellationToken cancellationToken)
    {
        for (var attempt = 0; attempt < MaxStatusAttempts; attempt++)
        {
            var status = await CallAsync($"look up {name}", options => _cri.ImageStatusAsync(CriRequest(name), options), cancellationToken);
            if (status.Image is not null)
            {
                return;
            }

            await Task.Delay(s_statusInterval, cancellationToken);
        }

        throw new DeliveryException($"containerd on {pipe.Node} has {name}, but does not offer it to kubelet. Its log has the reason");
    }

    private async Task ReleaseAsync(LeaseRequest lease)
    {
        try
        {
            await _leases.DeleteAsync(lease, ContainerdPipe.Options(CancellationToken.None).WithDeadline(DateTime.UtcNow.AddSeconds(3)));
        }
        catch (RpcException)
        {
            // The lease expires. If the pipe broke, the copy's own exception reports that.
        }
    }

    private Task<IReadOnlyList<Image>> ListOwnAsync(CancellationToken cancellationToken) =>
        ListAsync($"name~=\"^{OwnImages.Prefix.Replace(".", "[.]", StringComparison.Ordinal)}\"", cancellationToken);

    private async Task<IReadOnlyList<Image>> ListAsync(string filter, CancellationToken cancellationToken)
    {
        var request = new ListImagesRequest { Filters = { filter } };
        return (await CallAsync("list images", options => _images.ListAsync(request, options), cancellationToken)).Images;
    }

    private Task<T> CallAsync<T>(string action, Func<CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        pipe.RunAsync(action, () => call(ContainerdPipe.Options(cancellationToken)).ResponseAsync, cancellationToken);
}
