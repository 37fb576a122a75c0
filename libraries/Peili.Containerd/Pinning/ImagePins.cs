using System.Collections.ObjectModel;
using Grpc.Core;
using Peili.Containerd.Configuration;
using Peili.Containerd.Cri;
using Peili.Containerd.Unpacking;

namespace Peili.Containerd.Pinning;

/// <summary>
/// Protects images from kubelet's garbage collection. A pin is an image record of its own with CRI's label, because a pull of a name
/// removes that label from the name. All methods throw <see cref="RpcException"/> if containerd fails.
/// </summary>
/// <remarks>
/// An image has one pin, although both an ImageSet and a loaded image may need it. A label marks the pins that only ImageSets need.
/// </remarks>
public sealed class ImagePins(ContainerdClient client)
{
    /// <summary>The names of all pins begin with this.</summary>
    public const string Prefix = "peili.invalid/pinned:";

    /// <summary>The label of a pin that only ImageSets need.</summary>
    public const string ImageSetLabel = "peili.dev/pinned-for-imageset";

    private readonly ImageRecords _records = new(client);

    /// <summary>Returns true if a release reports the label of a second name to kubelet.</summary>
    public static bool IsSupported(ReleaseNumber release) => release.PinsByAnyName;

    /// <summary>Returns the name of the pin of a manifest or index.</summary>
    public static string NameOf(Digest target) => Prefix + target.Hex;

    /// <summary>Returns true for a pin that only ImageSets need.</summary>
    public static bool IsForImageSet(Image record) => IsPin(record) && record.Labels.ContainsKey(ImageSetLabel);

    /// <summary>Lists the targets of the pins of loaded images, and whether each still has its label.</summary>
    public async Task<IReadOnlyDictionary<Digest, bool>> ListAsync(CancellationToken cancellationToken)
    {
        var images = await _records.ListByPrefixAsync(Prefix, cancellationToken);
        return images.Where(image => IsPin(image) && !IsForImageSet(image))
            .ToDictionary(image => image.Target.Digest, image => image.Labels.GetValueOrDefault(CriLabels.Pinned) == CriLabels.PinnedValue);
    }

    /// <summary>Pins a loaded image. It takes over the pin of an ImageSet.</summary>
    public Task PinAsync(Descriptor target, CancellationToken cancellationToken)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal) { [CriLabels.Pinned] = CriLabels.PinnedValue };
        string[] fields = [$"labels.{CriLabels.Pinned}", $"labels.{ImageSetLabel}"];
        return _records.PutAsync(new Image(NameOf(target.Digest), target, labels), fields, cancellationToken);
    }

    /// <summary>Pins the copy of an ImageSet. An existing pin keeps its owner.</summary>
    public Task PinForImageSetAsync(Descriptor target, CancellationToken cancellationToken)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            [CriLabels.Pinned] = CriLabels.PinnedValue,
            [ImageSetLabel] = "true",
        };
        return _records.PutAsync(new Image(NameOf(target.Digest), target, labels), [$"labels.{CriLabels.Pinned}"], cancellationToken);
    }

    /// <summary>Creates a name, or moves it.</summary>
    public Task TagAsync(string name, Descriptor target, CancellationToken cancellationToken) =>
        _records.PutAsync(new Image(name, target, ReadOnlyDictionary<string, string>.Empty), ["target"], cancellationToken);

    /// <summary>Removes a name or a pin, if it exists. CRI keeps the image under its ID until kubelet removes it.</summary>
    public Task RemoveAsync(string name, CancellationToken cancellationToken) => _records.DeleteAsync(name, cancellationToken);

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

    /// <summary>Restores the records that loaded names replaced, removes all pins and leases, and returns the number of pins.</summary>
    public async Task<int> RemoveAllAsync(CancellationToken cancellationToken)
    {
        foreach (var backup in await _records.ListByPrefixAsync(OriginalRecords.Prefix, cancellationToken))
        {
            if (OriginalRecords.FromBackup(backup) is { } original)
            {
                await _records.PutAsync(original, ["target", "labels"], cancellationToken);
                await RemoveAsync(backup.Name, cancellationToken);
            }
        }

        await DeleteLeasesAsync(cancellationToken);
        var records = await _records.ListByPrefixAsync(Prefix, cancellationToken);
        var pins = records.Where(IsPin).ToList();
        foreach (var pin in pins)
        {
            await RemoveAsync(pin.Name, cancellationToken);
        }

        return pins.Count;
    }

    private static bool IsPin(Image record) => record.Name == NameOf(record.Target.Digest);
}
