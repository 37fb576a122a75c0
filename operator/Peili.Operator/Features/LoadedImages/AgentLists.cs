using Peili.Crds;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Turns the decisions of a plan into the list of each agent, within the size that the agent accepts.</summary>
/// <param name="images">The listed images, the oldest first.</param>
internal sealed class AgentLists(IReadOnlyList<PlannedImage> images)
{
    /// <summary>No list is longer than this one, whose node keeps every image and accepts every upload.</summary>
    private readonly long _maxSize = AgentList.Overhead
        + images.Sum(image => (long)(image.Parsed!.NameAndCopyEntry?.Size ?? 0) + (image.Parsed.UploadEntry?.Size ?? 0));

    /// <summary>Returns true if a node's agent accepts its list, whatever is placed there. Other nodes get nothing new to store.</summary>
    public bool Fit(LoadNode node) => _maxSize <= node.MaxListSize;

    /// <summary>Returns the list of each node by its name. Call it after the copies and uploads are placed.</summary>
    /// <remarks>A node has none if not even its copies fit. Its agent then keeps the list that it has, and with it its pins.</remarks>
    public Dictionary<string, AgentList?> Build(IEnumerable<LoadNode> nodes, IEnumerable<LoadNode> involved)
    {
        var storing = involved.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var shared = new Dictionary<(LoadedImagesSpec, int), AgentList?>();
        return nodes.ToDictionary(
            node => node.Name, node => storing.Contains(node.Name) ? Create(node) : Share(node), StringComparer.Ordinal);

        AgentList? Share(LoadNode node)
        {
            var key = (node.Limits, node.MaxListSize);
            if (!shared.TryGetValue(key, out var list))
            {
                list = Create(node);
                shared[key] = list;
            }

            return list;
        }
    }

    private static ListEntry? ContentEntryOf(PlannedImage image, LoadNode node, AllowedPrefixes prefixes)
    {
        var parsed = image.Parsed!;
        var resolves = image.IsAllowed && prefixes.Allow(parsed.Repository);
        if (image.Keepers.Contains(node, ReferenceEqualityComparer.Instance))
        {
            return resolves ? parsed.NameAndCopyEntry : parsed.CopyEntry;
        }

        return resolves ? parsed.NameEntry : null;
    }

    private AgentList? Create(LoadNode node) => Fit(node) ? new AgentList(EntriesOf(node).Select(item => item.Entry)) : Shorten(node);

    private IEnumerable<(PlannedImage Image, ListEntry Entry)> EntriesOf(LoadNode node)
    {
        var prefixes = AllowedPrefixes.Of(node.Limits);
        foreach (var image in images)
        {
            if (ContentEntryOf(image, node, prefixes) is { } entry)
            {
                yield return (image, entry);
            }

            if (ReferenceEquals(image.UploadNode, node))
            {
                yield return (image, image.Parsed!.UploadEntry!);
            }
        }
    }

    /// <summary>Leaves out the newest names. An agent unpins what its list lacks, so one entry for each stored digest must stay.</summary>
    private AgentList? Shorten(LoadNode node)
    {
        var all = EntriesOf(node).ToList();
        var copies = all.Select(item => item.Entry).Where(entry => entry.Message.Keep).DistinctBy(entry => entry.Message.Digest);
        var uploads = all.Select(item => item.Entry).Where(entry => entry.Message.TokenDigest.Length > 0);
        var required = copies.Concat(uploads).ToHashSet();
        var room = node.MaxListSize - AgentList.Overhead - required.Sum(entry => entry.Size);
        var canBeSent = room >= 0;

        var entries = new List<ListEntry>();
        foreach (var (image, entry) in all)
        {
            var isRequired = required.Contains(entry);
            room -= isRequired ? 0 : entry.Size;
            if (canBeSent && (isRequired || room >= 0))
            {
                entries.Add(entry);
            }
            else if (entry.Message.Resolves)
            {
                image.OmittedOn ??= node;
            }
        }

        return canBeSent ? new AgentList(entries) : null;
    }
}
