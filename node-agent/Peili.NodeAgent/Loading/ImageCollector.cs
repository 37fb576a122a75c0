using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.Containerd.Pinning;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Layers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Upstream;

namespace Peili.NodeAgent.Loading;

/// <summary>
/// Collects the blobs of a loaded image under a lease: from this node, from peers, or from an upload. The methods throw
/// <see cref="InvalidDataException"/> for a wrong image, and <see cref="IOException"/> if this node cannot store it.
/// </summary>
internal sealed class ImageCollector(
    LoadRoom room, ContainerdClient containerd, ImageStoreWatcher watcher, RegistryPolicy policy, PeerBlobs peers, TimeProvider time)
{
    private const int MaxBlobs = 4096;

    /// <summary>As in a pull. containerd hashes and syncs one layer while the next ones arrive.</summary>
    private const int ConcurrentFetches = 3;

    /// <summary>The agent deletes its leases itself. This limit is for an agent that never returns.</summary>
    private static readonly TimeSpan s_leaseLife = TimeSpan.FromHours(12);

    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(60);

    private readonly LeaseClient _leases = new(containerd);
    private readonly ImagePins _pins = new(containerd);

    private ContentStore Store => watcher.ContentStore ?? throw new IOException("containerd does not report its content store");

    public static string NewLeaseId() => $"{Lease.LoadingPrefix}{Guid.NewGuid():N}";

    /// <summary>Fetches what peers have. It sees the children of a manifest only if it has the manifest.</summary>
    public async Task<CollectedImage> CollectAsync(LoadedImage image, string lease, CancellationToken cancellationToken)
    {
        if (policy.Check(image.Request) is not null)
        {
            throw new IOException($"spec.registries or spec.filters of its RegistryMirror exclude {image.Name}");
        }

        await _leases.CreateAsync(lease, time.GetUtcNow() + s_leaseLife, cancellationToken);
        var collected = new CollectedImage();
        var size = 0L;

        // One round for each level: the index, its manifests, and then configs and layers.
        List<Descriptor> level = [image.Target];
        while (level.Count > 0)
        {
            level = [.. level.ExceptBy(collected.Blobs, blob => blob.Digest)];
            collected.Blobs.UnionWith(level.Select(blob => blob.Digest));
            foreach (var blob in level)
            {
                if (blob.Size < 0 || blob.Size > image.Entry.Size - size || collected.Blobs.Count > MaxBlobs)
                {
                    throw new InvalidDataException(
                        $"the image has over {MaxBlobs} blobs, or more than its declared {image.Entry.Size} bytes");
                }

                size += blob.Size;
            }

            var absent = await FindAbsentAsync(level, lease, cancellationToken);
            await room.RequireAsync(absent.Sum(blob => blob.Size), collected.Blobs, cancellationToken);
            collected.Missing.AddRange(await FetchAsync(image, absent, lease, cancellationToken));
            level = await LinkChildrenAsync(image, level.Except(collected.Missing), cancellationToken);
        }

        return collected;
    }

    /// <summary>Stores an uploaded blob. containerd verifies it.</summary>
    public async Task StoreAsync(LoadedImage image, Descriptor blob, Stream content, string lease, CancellationToken cancellationToken)
    {
        await room.RequireAsync(blob.Size, reused: [], cancellationToken);
        var owner = new LeasedWrite(lease, RegistryName.WithoutPort(image.Request.Registry!), image.Request.Path.Repository);
        await containerd.WriteContentAsync(blob, content, s_stall, cancellationToken, owner);
    }

    /// <summary>Deletes a lease. containerd then removes what no image holds.</summary>
    public Task ReleaseAsync(string lease, CancellationToken cancellationToken) =>
        _leases.DeleteAsync(lease, waitForCollection: false, cancellationToken);

    private List<Descriptor> ReadChildren(LoadedImage image, Digest manifest) => Store.TryReadChildren(manifest) is [_, ..] children
        ? [.. children.Where(child => image.Manifests.Contains(child.Digest) || !MediaTypes.IsManifest(child.MediaType))]
        : throw new InvalidDataException($"{manifest} is neither a manifest nor an index");

    /// <summary>Returns the children of the manifests among stored blobs, and protects them from garbage collection.</summary>
    private async Task<List<Descriptor>> LinkChildrenAsync(
        LoadedImage image, IEnumerable<Descriptor> stored, CancellationToken cancellationToken)
    {
        var all = new List<Descriptor>();
        foreach (var manifest in stored.Where(blob => image.Manifests.Contains(blob.Digest)))
        {
            var children = ReadChildren(image, manifest.Digest);
            await _pins.LinkAsync(manifest.Digest, children.Select(child => child.Digest), cancellationToken);
            all.AddRange(children);
        }

        return all;
    }

    private async Task<List<Descriptor>> FindAbsentAsync(List<Descriptor> blobs, string lease, CancellationToken cancellationToken)
    {
        var absent = new List<Descriptor>();
        foreach (var blob in blobs)
        {
            // First the lease and then the check, so that what exists also stays.
            await _leases.AddBlobAsync(lease, blob.Digest, cancellationToken);
            if (await containerd.GetContentInfoAsync(blob.Digest, cancellationToken) is not { } info)
            {
                absent.Add(blob);
            }
            else if (info.Size != blob.Size)
            {
                throw new InvalidDataException($"{blob.Digest} has {info.Size} bytes, not {blob.Size}");
            }
        }

        return absent;
    }

    /// <summary>Returns the blobs that no peer delivers, in their order.</summary>
    private async Task<List<Descriptor>> FetchAsync(
        LoadedImage image, List<Descriptor> blobs, string lease, CancellationToken cancellationToken)
    {
        var fetched = new ConcurrentBag<Descriptor>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentFetches, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(blobs, parallel, async (blob, token) =>
        {
            await room.RequireAsync(blob.Size, reused: [], token);
            if (await peers.StoreAsync(image.Request, blob, lease, token) is not null)
            {
                fetched.Add(blob);
            }
        });
        return [.. blobs.Except(fetched)];
    }
}
