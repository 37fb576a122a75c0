using Peili.AgentApi.Reports.LoadedImages;
using Peili.Crds;

namespace Peili.Kubectl.Features.LoadedImages.Room;

/// <summary>Forecasts the room on the disk of a node that has former digests.</summary>
/// <param name="node">The node's name.</param>
/// <param name="room">Its agent's report.</param>
/// <param name="existing">All LoadedImages.</param>
/// <param name="loading">The new content of each name that is to be loaded.</param>
internal sealed class HolderDisk(
    string node, DiskRoom room, IReadOnlyList<LoadedImage> existing, IReadOnlyDictionary<string, LoadedContent> loading)
{
    /// <summary>The share of a disk between 80 %, down to which kubelet collects, and the limit for loaded images.</summary>
    private const double MaxReserve = 0.045;

    public string Node => node;

    public bool Holds(LoadedImage image) => image.Status?.Nodes.Contains(node, StringComparer.Ordinal) == true;

    /// <summary>Returns true if the agent would accept the load once these images are gone.</summary>
    public bool AcceptsLoadWithout(IEnumerable<LoadedImage> removed) => CountMissing(removed) <= 0;

    /// <summary>Returns the bytes by which the load exceeds the agent's limit once these images are gone.</summary>
    public long CountMissing(IEnumerable<LoadedImage> removed) => GrowthOf(ListStaying(removed), ListArriving()) - room.Free;

    /// <summary>
    /// Returns true if room is not short once these images are gone. Former digests must leave as much room as they take, up to
    /// <see cref="MaxReserve"/>. They are pinned, and a drain brings further copies and pods to the node.
    /// </summary>
    public bool HasRoomWithout(IEnumerable<LoadedImage> removed, bool countsLoad)
    {
        var staying = ListStaying(removed);
        var arriving = countsLoad ? ListArriving() : [];
        var current = staying.Where(image => !FormerDigests.IsFormer(image) && !(countsLoad && loading.ContainsKey(image.Spec.Image)));
        var formerBytes = SizeOf(staying, arriving) - SizeOf(current, arriving);
        return room.Free - GrowthOf(staying, arriving) >= Math.Min(formerBytes, room.DiskSize * MaxReserve);
    }

    private static long SizeOf(IEnumerable<LoadedImage> images, List<LoadedContent> further)
    {
        var ledger = new BlobLedger();
        foreach (var content in images.Select(image => image.Spec.Content).OfType<LoadedContent>().Concat(further))
        {
            ledger.Add(content);
        }

        return ledger.Bytes;
    }

    private long GrowthOf(List<LoadedImage> staying, List<LoadedContent> arriving) =>
        SizeOf(staying, arriving) - SizeOf(existing.Where(Holds), []);

    private List<LoadedImage> ListStaying(IEnumerable<LoadedImage> removed) =>
        [.. existing.Where(Holds).ExceptBy(removed.Select(image => image.Key), image => image.Key)];

    /// <summary>The operator prefers the nodes of a name's last version. A new name may come to any node.</summary>
    private List<LoadedContent> ListArriving()
    {
        var elsewhere = existing.Where(image => image.Status?.Nodes.Count > 0 && !Holds(image)).Select(image => image.Spec.Image);
        return [.. loading.Keys.Except(elsewhere, StringComparer.Ordinal).Select(name => loading[name])];
    }
}
