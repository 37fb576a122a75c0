using Peili.Containerd;
using Peili.Containerd.Cri;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>Finds containerd's records by their name or their target.</summary>
internal static class StoredImages
{
    extension(Image record)
    {
        public bool IsPinned => record.Labels.GetValueOrDefault(CriLabels.Pinned) == CriLabels.PinnedValue;
    }

    /// <summary>Most names are absent, and containerd reads all records for a list. So the cheap call comes first.</summary>
    public static async Task<Image?> FindImageAsync(this INodeStore store, string name, CancellationToken cancellationToken)
    {
        if (await store.GetImageTargetAsync(name, cancellationToken) is null)
        {
            return null;
        }

        return (await store.ListImagesAsync(name, cancellationToken)).FirstOrDefault(image => image.Name == name);
    }

    /// <summary>Returns the names that stand for a manifest or index.</summary>
    public static IEnumerable<string> NamesFor(this ImageStoreSnapshot snapshot, Digest target) =>
        snapshot.ImagesOf(target).Where(name => snapshot.Targets.GetValueOrDefault(name) == target);

    /// <summary>Asks containerd for the descriptor of a manifest or index; null if no record stands for it any more.</summary>
    public static async Task<Descriptor?> FindTargetAsync(this INodeStore store, Digest target, CancellationToken cancellationToken)
    {
        foreach (var name in store.Snapshot.NamesFor(target))
        {
            var records = await store.ListImagesAsync(name, cancellationToken);
            if (records.FirstOrDefault(record => record.Target.Digest == target) is { } found)
            {
                return found.Target;
            }
        }

        return null;
    }
}
