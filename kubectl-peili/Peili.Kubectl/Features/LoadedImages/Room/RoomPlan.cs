using Peili.Crds;
using Peili.Kubectl.Common.Archives;
using Peili.Terminal;

namespace Peili.Kubectl.Features.LoadedImages.Room;

/// <summary>Chooses the fewest and oldest former digests whose removal makes room for a load. It has no effects.</summary>
/// <param name="limits">The budget and the number of names.</param>
/// <param name="images">The images to load.</param>
/// <param name="existing">All LoadedImages.</param>
/// <param name="disks">The disks that have former digests.</param>
internal sealed class RoomPlan(
    LoadLimits limits, IReadOnlyList<ArchiveImage> images, IReadOnlyList<LoadedImage> existing, IReadOnlyList<HolderDisk> disks)
{
    private readonly List<LoadedImage> _displaced = FormerDigests.FindDisplaced(images, existing);
    private readonly List<Removal> _removals = [];

    public IReadOnlyList<Removal> Removals => _removals;

    public bool IsWithinLimits => limits.HasRoomFor(images, ListStaying());

    public bool IsShort => !IsWithinLimits || disks.Any(disk => !disk.HasRoomWithout(Removed, countsLoad: true));

    private IEnumerable<LoadedImage> Removed => _removals.Select(removal => removal.Image);

    /// <summary>Returns why the load needs further removals; null if it fits, and only the reserve of a disk is short.</summary>
    public string? ExplainShortage()
    {
        if (!IsWithinLimits)
        {
            return limits.Explain(images, ListStaying());
        }

        var formers = ListFormers();
        var full = disks.FirstOrDefault(disk => !disk.AcceptsLoadWithout(Removed) && disk.AcceptsLoadWithout(Removed.Concat(formers)));
        return full is null ? null : $"node {full.Node}: the disk is too full: {ByteCount.Format(full.CountMissing(Removed))} are missing";
    }

    /// <summary>Adds removals that do not depend on the room. Call it before <see cref="Choose"/>.</summary>
    public void Add(IEnumerable<Removal> removals) => _removals.AddRange(removals);

    /// <summary>Returns the names that count against the limits beside the load.</summary>
    public List<LoadedImage> ListStaying() => ListStaying(without: []);

    /// <summary>Returns the former digests in the order in which they go. Those that this load will leave are last.</summary>
    public List<LoadedImage> ListFormers()
    {
        var targets = images.Select(image => image.Target.Digest.ToString()).ToHashSet(StringComparer.Ordinal);
        var oldestFirst = existing.Where(FormerDigests.IsFormer).OrderBy(OldImages.LastLoadOf).ToList();
        var sources = FindSources(oldestFirst);
        var formers = oldestFirst.OrderBy(sources.Contains).Concat(_displaced);
        return [.. formers.Where(image => image.Spec.Content is { } content && !targets.Contains(content.Digest))];
    }

    /// <summary>Fills <see cref="Removals"/>. They may not suffice, so check <see cref="IsWithinLimits"/> before applying them.</summary>
    public void Choose(Func<LoadedImage, bool> isUsed)
    {
        var unused = ListFormers().FindAll(image => !isUsed(image));
        TakeOldest(unused, "for more names", gone => limits.Forecast(images, ListStaying(gone)).Names <= LoadedImageNames.MaxNames);

        // A digest that keeps another name frees no bytes.
        var moving = images.Select(image => image.Name!.ToString()).ToHashSet(StringComparer.Ordinal);
        var kept = ListStaying(unused).Where(image => !moving.Contains(image.Spec.Image))
            .Select(image => image.Spec.Content?.Digest).ToHashSet(StringComparer.Ordinal);
        var freeing = unused.FindAll(image => !kept.Contains(image.Spec.Content!.Digest));
        foreach (var disk in disks)
        {
            var held = freeing.FindAll(disk.Holds);
            var countsLoad = disk.AcceptsLoadWithout(held);
            TakeOldest(held, $"on the disk of {disk.Node}", gone => disk.HasRoomWithout(Removed.Concat(gone), countsLoad));
        }

        TakeOldest(freeing, "in spec.loadedImages.maxSize", gone => limits.Forecast(images, ListStaying(gone)).TooSmall.Count == 0);
    }

    /// <summary>The operator reserves room for an upload that it has accepted, beside the content of its name.</summary>
    private static IEnumerable<LoadedImage> WithUpload(LoadedImage image)
    {
        if (image is not { Spec.Upload: { } upload, Status.UploadNode.Length: > 0 })
        {
            return [image];
        }

        var reserved = image with { Spec = image.Spec with { Content = upload.Content } };
        return image.Spec.Content is null ? [reserved] : [image, reserved];
    }

    private List<LoadedImage> ListStaying(IEnumerable<LoadedImage> without)
    {
        var gone = Removed.Concat(without).Select(image => image.Key).ToHashSet();
        var all = existing.SelectMany(WithUpload).Concat(_displaced.DistinctBy(image => image.Key));
        return [.. all.Where(image => !gone.Contains(image.Key))];
    }

    /// <summary>Returns the newest former digest with each blob of the load that no other name has. A push omits such blobs.</summary>
    private HashSet<LoadedImage> FindSources(List<LoadedImage> oldestFirst)
    {
        var sources = new Dictionary<string, LoadedImage>(StringComparer.Ordinal);
        foreach (var image in oldestFirst.Concat(existing.Where(image => !FormerDigests.IsFormer(image))))
        {
            foreach (var blob in image.Spec.Content?.Blobs ?? [])
            {
                sources[blob.Digest] = image;
            }
        }

        var needed = images.SelectMany(image => image.Blobs).Select(blob => blob.Digest.ToString());
        return [.. needed.Select(sources.GetValueOrDefault).OfType<LoadedImage>().Where(FormerDigests.IsFormer)];
    }

    /// <summary>Takes the first candidates that suffice, or all. It bisects, because each test reads all images.</summary>
    private void TakeOldest(List<LoadedImage> candidates, string place, Func<List<LoadedImage>, bool> suffices)
    {
        var remaining = candidates.ExceptBy(Removed.Select(image => image.Key), image => image.Key).ToList();
        var low = 0;
        var high = remaining.Count;
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (suffices(remaining[..middle]))
            {
                high = middle;
            }
            else
            {
                low = middle + 1;
            }
        }

        _removals.AddRange(remaining[..low].Select(image => new Removal(image, place, _displaced.Contains(image))));
    }
}
