using Peili.Containerd;
using Peili.NodeAgent.Features.Placing;

namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>
/// Frees the space of images that were unloaded. CRI keeps an image without names under its ID, and kubelet deletes that only at the
/// usage at which it also reports disk pressure.
/// </summary>
internal sealed class DroppedImages(INodeStore store)
{
    private const string IdPrefix = "sha256:";

    /// <summary>Deletes the images that a new list drops, unless they have a container or another name. Call it after unpinning.</summary>
    public async Task DeleteAsync(LoadList before, LoadList after, CancellationToken cancellationToken)
    {
        var listed = after.Images.SelectMany(image => image.Manifests).ToHashSet();
        var dropped = before.Images.Where(image => !listed.Contains(image.Digest)).ToList();
        if (dropped.Count == 0)
        {
            return;
        }

        var targets = dropped.SelectMany(image => image.Manifests).Except(listed).ToHashSet();
        var records = await store.ListImagesAsync(IdPrefix, cancellationToken);
        var ids = records.Where(record => targets.Contains(record.Target.Digest)).Select(record => record.Name).ToList();
        var used = ids.Count > 0 ? await store.ListContainerImagesAsync(cancellationToken) : [];
        var pulled = ListPulledNames(dropped);
        foreach (var id in ids.Except(used, StringComparer.Ordinal))
        {
            var names = await ListNamesAsync(id, cancellationToken);
            if (names.TrueForAll(record => pulled.Contains(record.Name) && !record.IsPinned))
            {
                await RemoveAsync(names.Select(record => record.Name).Append(id), cancellationToken);
            }
        }

        // The next upload measures the disk.
        await store.CollectGarbageAsync(cancellationToken);
    }

    /// <summary>Returns the names by digest that CRI adds in a pull. <see cref="OriginalNames"/> decides about loaded names.</summary>
    private static HashSet<string> ListPulledNames(List<LoadedImage> images)
    {
        var resolved = images.Where(image => image.Entry.Resolves);
        var names = resolved.SelectMany(image => image.Manifests.Select(digest => $"{image.Reference.QualifiedRepository}@{digest}"));
        return names.Except(images.Select(image => image.Name), StringComparer.Ordinal).ToHashSet(StringComparer.Ordinal);
    }

    /// <summary>Returns an image's other records. The snapshot may have some that were just removed, so containerd confirms.</summary>
    private async Task<List<Image>> ListNamesAsync(string id, CancellationToken cancellationToken)
    {
        var names = Digest.TryParse(id, out var config) ? store.Snapshot.ImagesOf(config) : [];
        var records = new List<Image>();
        foreach (var name in names.Where(name => name != id))
        {
            if (await store.FindImageAsync(name, cancellationToken) is { } record)
            {
                records.Add(record);
            }
        }

        return records;
    }

    private async Task RemoveAsync(IEnumerable<string> names, CancellationToken cancellationToken)
    {
        foreach (var name in names)
        {
            await store.RemoveImageAsync(name, cancellationToken);
        }
    }
}
