using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Containerd.Api;
using Peili.Containerd.Configuration;
using Peili.Containerd.Unpacking;

namespace Peili.Containerd.Pinning;

/// <summary>
/// Protects images from kubelet's garbage collection. A pin is an image record of its own with CRI's label, because a pull of a name
/// removes that label from the name. All methods throw <see cref="RpcException"/> if containerd fails.
/// </summary>
public sealed class ImagePins(ContainerdClient client)
{
    private const string Prefix = "peili.invalid/pinned:";
    private const string PinnedLabel = "io.cri-containerd.pinned";
    private const string Pinned = "pinned";

    private readonly Images.ImagesClient _images = new(client.Calls);

    /// <summary>Returns true if a release reports the label to kubelet.</summary>
    public static bool IsSupported(ReleaseNumber release) => release.ReportsPinnedImages;

    /// <summary>Returns the name of the pin of a manifest or index.</summary>
    public static string NameOf(Digest target) => Prefix + target.Hex;

    /// <summary>Lists the targets of the pins, and whether each still has its label.</summary>
    public async Task<IReadOnlyDictionary<Digest, bool>> ListAsync(CancellationToken cancellationToken)
    {
        var request = new ListImagesRequest { Filters = { $"name~=\"^{Prefix}\"" } };
        var pins = new Dictionary<Digest, bool>();
        foreach (var image in (await _images.ListAsync(request, client.SlowCall(lease: null, cancellationToken))).Images)
        {
            if (Digest.TryParse(image.Target?.Digest, out var digest) && image.Name == NameOf(digest))
            {
                pins[digest] = image.Labels.GetValueOrDefault(PinnedLabel) == Pinned;
            }
        }

        return pins;
    }

    /// <summary>Pins an image.</summary>
    public Task PinAsync(Descriptor target, CancellationToken cancellationToken)
    {
        var image = RecordOf(NameOf(target.Digest), target);
        image.Labels[PinnedLabel] = Pinned;
        return WriteAsync(image, $"labels.{PinnedLabel}", cancellationToken);
    }

    /// <summary>Creates a name, or moves it.</summary>
    public Task TagAsync(string name, Descriptor target, CancellationToken cancellationToken) =>
        WriteAsync(RecordOf(name, target), "target", cancellationToken);

    /// <summary>Removes a name or a pin, if it exists. CRI keeps the image under its ID until kubelet removes it.</summary>
    public async Task RemoveAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            await _images.DeleteAsync(new DeleteImageRequest { Name = name }, client.SlowCall(lease: null, cancellationToken));
        }
        catch (RpcException notFound) when (notFound.StatusCode == StatusCode.NotFound)
        {
            // kubelet was quicker.
        }
    }

    /// <summary>Makes a manifest or index hold its children. The keys differ from containerd's own, which a pull may rewrite.</summary>
    public async Task LinkAsync(Digest parent, IEnumerable<Digest> children, CancellationToken cancellationToken)
    {
        var labels = children.Distinct()
            .ToDictionary(child => $"containerd.io/gc.ref.content.loaded.{child.Hex}", child => child.ToString(), StringComparer.Ordinal);
        if (labels.Count > 0)
        {
            await client.SetContentLabelsAsync(parent, labels, cancellationToken);
        }
    }

    /// <summary>Deletes the leases of all uploads and copies, and with them their unfinished images.</summary>
    public async Task DeleteLeasesAsync(CancellationToken cancellationToken)
    {
        var leases = new LeaseClient(client);
        foreach (var lease in await leases.ListAsync(cancellationToken))
        {
            if (lease.Id.StartsWith(Lease.LoadingPrefix, StringComparison.Ordinal))
            {
                await leases.DeleteAsync(lease.Id, waitForCollection: true, cancellationToken);
            }
        }
    }

    /// <summary>Removes all pins and leases, and returns the number of pins.</summary>
    public async Task<int> RemoveAllAsync(CancellationToken cancellationToken)
    {
        await DeleteLeasesAsync(cancellationToken);
        var pins = await ListAsync(cancellationToken);
        foreach (var target in pins.Keys)
        {
            await RemoveAsync(NameOf(target), cancellationToken);
        }

        return pins.Count;
    }

    private static Api.Image RecordOf(string name, Descriptor target) =>
        new() { Name = name, Target = new Target { MediaType = target.MediaType, Digest = target.Digest.ToString(), Size = target.Size } };

    private async Task WriteAsync(Api.Image image, string field, CancellationToken cancellationToken)
    {
        try
        {
            await _images.CreateAsync(new WriteImageRequest { Image = image }, client.SlowCall(lease: null, cancellationToken));
        }
        catch (RpcException exists) when (exists.StatusCode == StatusCode.AlreadyExists)
        {
            var request = new WriteImageRequest { Image = image, UpdateMask = new FieldMask { Paths = { field } } };
            await _images.UpdateAsync(request, client.SlowCall(lease: null, cancellationToken));
        }
    }
}
