using Peili.Containerd;
using Peili.Containerd.Cri;

namespace Peili.Delivery.Images;

/// <summary>Peili's own images on a node, of all versions. All methods throw <see cref="DeliveryException"/> if containerd fails.</summary>
internal sealed class InstalledImages(ContainerdPipe pipe)
{
    private readonly ImageRecords _records = new(pipe.Client);

    public Task<IReadOnlyList<Image>> ListAsync(CancellationToken cancellationToken) =>
        pipe.ExplainAsync("list images", _records.ListByPrefixAsync(OwnImages.Prefix, cancellationToken));

    /// <summary>Leaves the other versions to kubelet's garbage collection. Pods may still use them.</summary>
    public async Task UnpinAllButAsync(OwnImages current, CancellationToken cancellationToken)
    {
        var currentNames = OwnImages.Programs.Select(current.NameOf).ToHashSet(StringComparer.Ordinal);
        foreach (var image in await ListAsync(cancellationToken))
        {
            var labels = new Dictionary<string, string>(image.Labels, StringComparer.Ordinal);
            if (!currentNames.Contains(image.Name) && labels.Remove(CriLabels.Pinned))
            {
                var unpinned = image with { Labels = labels };
                await pipe.ExplainAsync($"unpin {image.Name}", _records.UpdateAsync(unpinned, ["labels"], cancellationToken));
            }
        }
    }

    public async Task RemoveAllAsync(CancellationToken cancellationToken)
    {
        var cri = new CriImages(pipe.Client);
        foreach (var image in await ListAsync(cancellationToken))
        {
            await pipe.ExplainAsync($"remove {image.Name}", cri.RemoveAsync(image.Name, cancellationToken));
        }
    }
}
