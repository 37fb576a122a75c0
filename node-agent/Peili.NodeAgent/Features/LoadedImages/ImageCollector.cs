using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// Collects the blobs of a loaded image under its hold: from this node, from peers, or from an upload. The methods throw
/// <see cref="InvalidDataException"/> for a wrong image, and <see cref="IOException"/> if this node cannot store it.
/// </summary>
internal sealed class ImageCollector(INodeStore store, BlobFetcher fetcher, LoadingRoom room, RegistryPolicy policy, TimeProvider time)
{
    private const int MaxBlobs = 4096;

    /// <summary>Returns the hold for one upload or copy. It holds nothing yet.</summary>
    public PinHold CreateHold(LoadedImage image) => new(store, time, image.Target);

    /// <summary>Gives the room of a hold that writes nothing more to the others.</summary>
    public void ReleaseRoom(PinHold hold) => room.Release(hold);

    /// <summary>Fetches what peers have. It sees the children of a manifest only if it has the manifest.</summary>
    public async Task<CollectedImage> CollectAsync(LoadedImage image, PinHold hold, CancellationToken cancellationToken)
    {
        NotSharedException.ThrowIfExcluded(policy, image.Request);
        var collected = new CollectedImage();
        var configsAndLayers = new List<Descriptor>();

        // All loaded platforms, one level of indexes and manifests at a time.
        var walk = new ImageWalk(image.Target);
        while (walk.TakeAll() is { Count: > 0 } steps)
        {
            await FetchAsync(image, steps.Select(step => step.Descriptor), hold, collected, cancellationToken);
            foreach (var step in steps.Where(step => !collected.Missing.Contains(step.Descriptor)))
            {
                var document = ReadDocument(step.Descriptor.Digest);
                var entries = document.Entries.Where(entry => image.Manifests.Contains(entry.Descriptor.Digest)).ToList();
                if (!walk.TryDescend(step, entries))
                {
                    throw new InvalidDataException($"its indexes are nested more than {ImageWalk.MaxIndexDepth} deep");
                }

                var blobs = document.Children.Where(child => !MediaTypes.IsManifest(child.MediaType)).ToList();
                configsAndLayers.AddRange(blobs);
                await hold.LinkAsync(step.Descriptor.Digest, blobs.Concat(entries.Select(entry => entry.Descriptor)), cancellationToken);
            }
        }

        await FetchAsync(image, configsAndLayers, hold, collected, cancellationToken);
        return collected;
    }

    /// <summary>Stores an uploaded blob from an offset on. containerd verifies the whole blob.</summary>
    public async Task StoreAsync(Upload upload, Descriptor blob, long offset, Stream rest, CancellationToken cancellationToken)
    {
        await room.RecheckAsync(upload.Image, blob, offset, cancellationToken);
        var name = upload.Image.Reference;
        var owner = new LeasedWrite(upload.Hold.Lease, RegistryName.WithoutPort(name.Registry), name.Repository);
        await store.WriteBlobAsync(blob, offset, rest, owner, cancellationToken);
    }

    /// <summary>Returns the bytes that have arrived of each blob whose upload has broken off.</summary>
    public Task<IReadOnlyDictionary<Digest, long>> ListPartialAsync(PinHold hold, CancellationToken cancellationToken) =>
        store.ListPartialBlobsAsync(hold.Lease, cancellationToken);

    private async Task FetchAsync(
        LoadedImage image, IEnumerable<Descriptor> blobs, PinHold hold, CollectedImage collected, CancellationToken cancellationToken)
    {
        var added = new List<Descriptor>();
        foreach (var blob in blobs)
        {
            if (!collected.Blobs.Add(blob.Digest))
            {
                continue;
            }

            if (blob.Size < 0 || blob.Size > image.Entry.Size - collected.Size || collected.Blobs.Count > MaxBlobs)
            {
                throw new InvalidDataException($"the image has over {MaxBlobs} blobs, or more than its declared {image.Entry.Size} bytes");
            }

            collected.Size += blob.Size;
            added.Add(blob);
        }

        await room.ReserveAsync(image, hold, added, cancellationToken);
        var plan = new FetchPlan(image.Request, added, hold)
        {
            BeforeTransfer = (blob, token) => room.RecheckAsync(image, blob, offset: 0, token),
        };
        collected.Missing.AddRange(await fetcher.FetchAllAsync(plan, cancellationToken));
    }

    private ManifestDocument ReadDocument(Digest digest)
    {
        var content = store.Content ?? throw new IOException("containerd does not report its content store");
        var json = content.TryReadBlob(digest, Manifest.MaxLength);
        if (json is not null && ManifestDocument.ParseOrNull(json) is { Children.Count: > 0 } document)
        {
            return document;
        }

        throw new InvalidDataException($"{digest} is neither a manifest nor an index");
    }
}
