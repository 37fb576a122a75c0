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
public sealed class ImagePins(ContainerdClient client)
{
    private const string Prefix = "peili.invalid/pinned:";

    private readonly ImageRecords _records = new(client);

    /// <summary>Returns true if a release reports the label of a second name to kubelet.</summary>
    public static bool IsSupported(ReleaseNumber release) => release.PinsByAnyName;

    /// <summary>Returns the name of the pin of a manifest or index.</summary>
    public static string NameOf(Digest target) => Prefix + target.Hex;

    /// <summary>Lists the targets of the pins, and whether each still has its label.</summary>
    public async Task<IReadOnlyDictionary<Digest, bool>> ListAsync(CancellationToken cancellationToken)
    {
        var images = await _records.ListByPrefixAsync(Prefix, cancellationToken);
        return images.Where(image => image.Name == NameOf(image.Target.Digest))
            .ToDictionary(image => image.Target.Digest, image => image.Labels.GetValueOrDefault(CriLabels.Pinned) == CriLabels.PinnedValue);
    }

    /// <summary>Pins an image.</summary>
    public Task PinAsync(Descriptor target, CancellationToken cancellationToken)
    {
        var labels = new Dictionary<string, string>(StringComparer.Ordinal) { [CriLabels.Pinned] = CriLabels.PinnedValue };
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
        var pins = await ListAsync(cancellationToken);
        foreach (var target in pins.Keys)
        {
            await RemoveAsync(NameOf(target), cancellationToken);
        }

        return pins.Count;
    }
}
