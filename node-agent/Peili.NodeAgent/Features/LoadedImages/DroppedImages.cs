using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// Frees the space of former digests that were unloaded. CRI keeps an image without names under its ID, and kubelet deletes that only at
/// the usage at which it also reports disk pressure.
/// </summary>
internal sealed class DroppedImages(INodeStore store)
{
    private const string IdPrefix = "sha256:";

    /// <summary>Deletes the images that a new list drops, unless they have a container or another name. Call it after unpinning.</summary>
    public async Task DeleteAsync(LoadList before, LoadList after, CancellationToken cancellationToken)
    {
        var dropped = FindDropped(before, after);
        if (dropped.Count == 0)
        {
            return;
        }

        var records = await store.ListImagesAsync(IdPrefix, cancellationToken);
        var ids = records.Where(record => dropped.Contains(record.Target.Digest)).Select(record => record.Name).ToList();
        var used = ids.Count > 0 ? await store.ListContainerImagesAsync(cancellationToken) : [];
        foreach (var id in ids.Except(used, StringComparer.Ordinal))
        {
            if (!await HasNameAsync(id, cancellationToken))
            {
                await store.RemoveImageAsync(id, cancellationToken);
            }
        }

        // The next upload measures the disk.
        await store.CollectGarbageAsync(cancellationToken);
    }

    /// <summary>Returns the digests that were names themselves, or whose tag has moved, and that no entry has any more.</summary>
    private static HashSet<Digest> FindDropped(LoadList before, LoadList after)
    {
        var names = after.Images.Select(image => image.Name).ToHashSet(StringComparer.Ordinal);
        var earlier = before.Images.Where(image => image.Entry.Resolves && (image.Entry.ByDigest || names.Contains(image.Name)));
        return [.. earlier.Select(image => image.Digest).Except(after.Images.SelectMany(image => image.Manifests))];
    }

    /// <summary>The snapshot may still have the names that were just removed, so containerd confirms each.</summary>
    private async Task<bool> HasNameAsync(string id, CancellationToken cancellationToken)
    {
        var names = Digest.TryParse(id, out var config) ? store.Snapshot.ImagesOf(config) : [];
        foreach (var name in names.Where(name => name != id))
        {
            if (await store.GetImageTargetAsync(name, cancellationToken) is not null)
            {
                return true;
            }
        }

        return false;
    }
}
