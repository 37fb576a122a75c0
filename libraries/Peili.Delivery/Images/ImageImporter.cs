using System.Globalization;
using Grpc.Core;
using Peili.Containerd;
using Peili.Containerd.Cri;
using Peili.Containerd.Unpacking;
using Peili.Oci;

namespace Peili.Delivery.Images;

/// <summary>Imports images into the containerd of a node.</summary>
/// <param name="pipe">The node.</param>
/// <param name="onSent">Receives the size of each block that is sent.</param>
internal sealed class ImageImporter(ContainerdPipe pipe, Action<int> onSent)
{
    private const string ChildLabelPrefix = "containerd.io/gc.ref.content.";
    private const int MaxStatusAttempts = 150;

    private static readonly TimeSpan s_statusInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan s_stallTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_releaseTimeout = TimeSpan.FromSeconds(3);

    /// <summary>containerd frees the blobs of a copy that was cut off after this time.</summary>
    private static readonly TimeSpan s_leaseDuration = TimeSpan.FromHours(1);

    private readonly LeaseClient _leases = new(pipe.Client);

    /// <summary>
    /// Writes the blobs that the node lacks, then the name. Returns when kubelet can use the image. containerd unpacks it then.
    /// </summary>
    /// <param name="name">The name as containerd spells it. Peili's own images are pinned.</param>
    /// <param name="content">The image.</param>
    /// <param name="read">The source of its blobs.</param>
    /// <param name="cancellationToken">Cancels the copy.</param>
    /// <exception cref="DeliveryException">The node or the source fails.</exception>
    public async Task ImportAsync(string name, ImageContent content, ReadBlob read, CancellationToken cancellationToken)
    {
        var lease = $"peili-delivery-{Guid.NewGuid():N}";
        await pipe.ExplainAsync("create a lease", _leases.CreateAsync(lease, DateTimeOffset.UtcNow + s_leaseDuration, cancellationToken));
        try
        {
            foreach (var blob in content.Blobs)
            {
                await pipe.ExplainAsync($"write {blob.Digest}", WriteIfMissingAsync(blob, lease, read, cancellationToken));
            }

            await LinkChildrenAsync(content, cancellationToken);
            await pipe.ExplainAsync($"create {name}", SetNameAsync(name, content.Target, cancellationToken));
        }
        finally
        {
            await ReleaseAsync(lease);
        }

        await WaitForCriAsync(name, cancellationToken);
    }

    private async Task WriteIfMissingAsync(Descriptor blob, string lease, ReadBlob read, CancellationToken cancellationToken)
    {
        // The lease comes first, so that no garbage collection removes a blob after it was found.
        await _leases.AddBlobAsync(lease, blob.Digest, cancellationToken);
        if (await pipe.Client.GetContentInfoAsync(blob.Digest, cancellationToken) is not null)
        {
            return;
        }

        await using var stream = new BlobStream(blob, read, onSent);
        await pipe.Client.WriteContentAsync(blob, stream, s_stallTimeout, cancellationToken, new LeasedWrite(lease));
    }

    /// <summary>Keeps containerd's garbage collection from removing blobs while their manifest or index exists.</summary>
    private async Task LinkChildrenAsync(ImageContent content, CancellationToken cancellationToken)
    {
        var children = new Dictionary<string, Descriptor>(StringComparer.Ordinal) { ["config"] = content.Config };
        foreach (var (number, layer) in content.Layers.Index())
        {
            children[string.Create(CultureInfo.InvariantCulture, $"l.{number}")] = layer;
        }

        await LinkAsync(content.Manifest, children, cancellationToken);
        var child = content.Manifest;
        foreach (var index in content.Indexes.Reverse())
        {
            await LinkAsync(index, new(StringComparer.Ordinal) { ["m.peili"] = child }, cancellationToken);
            child = index;
        }
    }

    private async Task LinkAsync(Descriptor parent, Dictionary<string, Descriptor> children, CancellationToken cancellationToken)
    {
        var labels = children.ToDictionary(child => ChildLabelPrefix + child.Key, child => $"{child.Value.Digest}", StringComparer.Ordinal);
        if (!await pipe.ExplainAsync($"label {parent.Digest}", pipe.Client.SetContentLabelsAsync(parent.Digest, labels, cancellationToken)))
        {
            throw new DeliveryException($"cannot label {parent.Digest} on {pipe.Node}: it was deleted during the copy");
        }
    }

    private Task SetNameAsync(string name, Descriptor target, CancellationToken cancellationToken)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal) { [CriLabels.Managed] = CriLabels.ManagedValue };
        if (OwnImages.IsOwn(name))
        {
            // Nobody pulls these names, so they need no second record as ImagePins makes it.
            labels[CriLabels.Pinned] = CriLabels.PinnedValue;
        }

        return new ImageRecords(pipe.Client).PutAsync(new Image(name, target, labels), ["target", "labels"], cancellationToken);
    }

    private async Task WaitForCriAsync(string name, CancellationToken cancellationToken)
    {
        var cri = new CriImages(pipe.Client);
        for (var attempt = 0; attempt < MaxStatusAttempts; attempt++)
        {
            if (await pipe.ExplainAsync($"look up {name}", cri.ContainsAsync(name, cancellationToken)))
            {
                return;
            }

            await Task.Delay(s_statusInterval, cancellationToken);
        }

        throw new DeliveryException($"containerd on {pipe.Node} has {name}, but does not offer it to kubelet. Its log has the reason");
    }

    private async Task ReleaseAsync(string lease)
    {
        using var deadline = new CancellationTokenSource(s_releaseTimeout);
        try
        {
            await _leases.DeleteAsync(lease, waitForCollection: false, deadline.Token);
        }
        catch (Exception failure) when (failure is RpcException or OperationCanceledException)
        {
            // The lease expires. If the pipe broke, the copy's own exception reports that.
        }
    }
}
