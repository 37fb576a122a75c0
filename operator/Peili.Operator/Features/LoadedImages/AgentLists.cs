using Peili.AgentApi;
using Peili.Crds;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Turns the decisions of a plan into the list of each agent.</summary>
/// <param name="images">The listed images, the oldest first.</param>
internal sealed class AgentLists(IReadOnlyList<PlannedImage> images)
{
    /// <summary>Returns the list of each node by its name. Call it after the copies and uploads are placed.</summary>
    public Dictionary<string, AgentList> Build(IEnumerable<LoadNode> nodes, IEnumerable<LoadNode> involved)
    {
        var storing = involved.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var shared = new Dictionary<RegistryMirrorSpec, AgentList>(ReferenceEqualityComparer.Instance);
        return nodes.ToDictionary(
            node => node.Name, node => storing.Contains(node.Name) ? Create(node) : Share(node), StringComparer.Ordinal);

        AgentList Share(LoadNode node)
        {
            if (!shared.TryGetValue(node.Pool, out var list))
            {
                list = Create(node);
                shared[node.Pool] = list;
            }

            return list;
        }
    }

    private static ListEntry? ContentEntryOf(PlannedImage image, LoadNode node)
    {
        var parsed = image.Parsed!;
        var resolves = image.IsAllowed && image.BelongsTo(node.Pool);
        if (image.Keepers.Contains(node, ReferenceEqualityComparer.Instance))
        {
            var entry = resolves ? parsed.NameAndCopyEntry! : parsed.CopyEntry!;
            return image.HasOnlyLeavingHolders ? new ListEntry(new LoadEntry(entry.Message) { DrainWaits = true }) : entry;
        }

        return resolves ? parsed.NameEntry : null;
    }

    private AgentList Create(LoadNode node) => new(EntriesOf(node));

    private IEnumerable<ListEntry> EntriesOf(LoadNode node)
    {
        foreach (var image in images)
        {
            if (ContentEntryOf(image, node) is { } entry)
            {
                yield return entry;
            }

            if (ReferenceEquals(image.UploadNode, node))
            {
                yield return image.Parsed!.UploadEntry!;
            }
        }
    }
}
