using Peili.Containerd;
using Peili.Containerd.Pinning;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Configuration;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;
using Peili.Terminal;

namespace Peili.NodeAgent.Loading;

/// <summary>
/// Collects the blobs of a loaded image under a lease: from this node, from peers, or from an upload. The methods throw
/// <see cref="InvalidDataException"/> for a wrong image, and <see cref="IOException"/> if this node cannot store it.
/// </summary>
internal sealed class ImageCollector(
    AgentOptions options, ContainerdClient containerd, ImageStoreWatcher watcher, RegistryPolicy policy, PeerBlobs peers, TimeProvider time)
{
    private const int MaxBlobs = 4096;

    /// <summary>A user waits for these writes. With its header, such a block still fits a pooled buffer of 512 KiB.</summary>
    private const int BlockSize = 496 * 1024;

    /// <summary>The agent deletes its leases itself. This limit is for an agent that never returns.</summary>
    private static readonly TimeSpan s_leaseLife = TimeSpan.FromHours(12);

    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(60);

    private readonly LeaseClient _leases = new(containerd);
    private readonly ImagePins _pins = new(containerd);

    private ContentStore Store => watcher.ContentStore ?? throw new IOException("containerd does not report its content store");

    public static string NewLeaseId() => $"{Lease.LoadingPrefix}{Guid.NewGuid():N}";

    /// <summary>Returns the bytes that may be stored. kubelet cannot free them, so they end below its threshold.</summary>
    public long ReadRoom()
    {
        // containerd 2 creates the directory with its first blob.
        var directory = Directory.Exists(Store.Root) ? Store.Root : Path.GetFullPath(Path.Combine(Store.Root, ".."));
        return DiskSpace.Read(directory).RoomInUse(options.Layers, collectable: 0);
    }

    /// <summary>Fetches what peers have. It sees the children of a manifest only if it has the manifest.</summary>
    public async Task<CollectedImage> CollectAsync(LoadedImage image, string lease, CancellationToken cancellationToken)
    {
        if (policy.Check(image.Request) is not null)
        {
            throw new IOException($"spec.registries or spec.filters of its RegistryMirror exclude {image.Name}");
        }

        await _leases.CreateAsync(lease, time.GetUtcNow() + s_leaseLife, cancellationToken);
        var collected = new CollectedImage();
        var pending = new Queue<Descriptor>([image.Target]);
        var size = 0L;
        while (pending.TryDequeue(out var blob))
        {
            if (!collected.Blobs.Add(blob.Digest))
            {
                continue;
            }

            if (blob.Size < 0 || blob.Size > image.Entry.Size - size || collected.Blobs.Count > MaxBlobs)
            {
                throw new InvalidDataException($"the image has over {MaxBlobs} blobs, or more than its declared {image.Entry.Size} bytes");
            }

            size += blob.Size;
            if (!await FetchAsync(image, blob, lease, cancellationToken))
            {
                collected.Missing.Add(blob);
            }
            else if (image.Manifests.Contains(blob.Digest))
            {
                var children = ReadChildren(image, blob.Digest);
                await _pins.LinkAsync(blob.Digest, children.Select(child => child.Digest), cancellationToken);
                children.ForEach(pending.Enqueue);
            }
        }

        RequireRoom(collected.Missing.Sum(blob => blob.Size));
        return collected;
    }

    /// <summary>Stores an uploaded blob. containerd verifies it.</summary>
    public Task StoreAsync(LoadedImage image, Descriptor blob, Stream content, string lease, CancellationToken cancellationToken)
    {
        RequireRoom(blob.Size);
        var owner = new LeasedWrite(lease, RegistryName.WithoutPort(image.Request.Registry!), image.Request.Path.Repository, BlockSize);
        return containerd.WriteContentAsync(blob, content, s_stall, cancellationToken, owner);
    }

    /// <summary>Deletes a lease. containerd then removes what no image holds.</summary>
    public Task ReleaseAsync(string lease, CancellationToken cancellationToken) =>
        _leases.DeleteAsync(lease, waitForCollection: false, cancellationToken);

    private List<Descriptor> ReadChildren(LoadedImage image, Digest manifest) => Store.TryReadChildren(manifest) is [_, ..] children
        ? [.. children.Where(child => image.Manifests.Contains(child.Digest) || !MediaTypes.IsManifest(child.MediaType))]
        : throw new InvalidDataException($"{manifest} is neither a manifest nor an index");

    private async Task<bool> FetchAsync(LoadedImage image, Descriptor blob, string lease, CancellationToken cancellationToken)
    {
        // First the lease and then the check, so that what exists also stays.
        await _leases.AddBlobAsync(lease, blob.Digest, cancellationToken);
        if (await containerd.GetContentInfoAsync(blob.Digest, cancellationToken) is { } info)
        {
            return info.Size == blob.Size ? true : throw new InvalidDataException($"{blob.Digest} has {info.Size} bytes, not {blob.Size}");
        }

        RequireRoom(blob.Size);
        return await peers.StoreAsync(image.Request, blob, lease, cancellationToken) is not null;
    }

    private void RequireRoom(long bytes)
    {
        if (bytes > 0 && ReadRoom() is var room && room < bytes)
        {
            throw new IOException($"the disk is too full: {ByteCount.Format(bytes)} are needed, and {ByteCount.Format(Math.Max(room, 0))} "
                + "are left below kubelet's threshold. Free space, or unload images");
        }
    }
}
