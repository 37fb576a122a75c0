using System.Collections.Concurrent;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Finds the images of ImageSets in the agents' reports, and indexes them by node and by name. One thread updates it, and any may read.
/// </summary>
internal sealed class NodeHoldings(AgentReports reports)
{
    /// <summary>Time for which a node that does not answer counts as having what it had: agents and nodes are restarted.</summary>
    public static readonly TimeSpan Memory = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, Entry> _nodes = new(StringComparer.Ordinal);
    private volatile Dictionary<string, List<string>> _holders = [];
    private WatchList? _list;

    /// <summary>When a node last reported for the first time, or on a new list.</summary>
    public DateTimeOffset LastArrival { get; private set; }

    /// <summary>Returns what a node has; null if it has not reported.</summary>
    public Holdings? Of(string node) => _nodes.GetValueOrDefault(node)?.Holdings;

    /// <summary>Returns the nodes that have an image, by containerd's name.</summary>
    public IReadOnlyList<string> HoldersOf(string name) => _holders.GetValueOrDefault(name) ?? [];

    /// <summary>Reads the reports. Returns true if the holdings have changed.</summary>
    /// <param name="nodes">The nodes that have a RegistryMirror.</param>
    /// <param name="current">The images of all ImageSets.</param>
    /// <param name="sent">The recent lists that agents without an inventory may report on.</param>
    /// <param name="now">The time.</param>
    public bool Update(Node[] nodes, WatchList current, IReadOnlyList<WatchList> sent, DateTimeOffset now)
    {
        if (current.Version == 0)
        {
            // Nobody reports on an empty list, so what is known would grow old.
            _nodes.Clear();
            _holders = [];
            return false;
        }

        var isListNew = current != _list;
        _list = current;
        var hasChanged = Forget(nodes, now);
        foreach (var node in nodes)
        {
            var before = _nodes.GetValueOrDefault(node.Name);
            var report = reports.Of(node.Name);
            var after = report?.Inventory is null
                ? ReadListed(node, report, before, sent)
                : ReadInventory(node, report, before, current, isListNew);
            if (after is null)
            {
                continue;
            }

            var isArrival = before is null || before.Holdings.List != after.Holdings.List;
            if (isArrival)
            {
                LastArrival = now;
            }

            hasChanged |= isArrival || before!.Holdings.Images != after.Holdings.Images;
            _nodes[node.Name] = after;
        }

        if (hasChanged)
        {
            _holders = IndexHolders();
        }

        return hasChanged;
    }

    /// <summary>Keeps the earlier array if the images are the same, so that a change shows in the reference.</summary>
    private static Holdings HoldingsOf(Node node, IEnumerable<HeldImage> images, Holdings? before)
    {
        HeldImage[] ordered = [.. images.OrderBy(image => image.Name, StringComparer.Ordinal)];
        return before is not null && before.Images.SequenceEqual(ordered) ? before : new Holdings(ordered, node.Platform);
    }

    /// <summary>Returns null if there is nothing new.</summary>
    private static Entry? ReadInventory(Node node, AgentReport report, Entry? before, WatchList list, bool isListNew)
    {
        var inventory = report.Inventory!;
        var reportedAt = report.IsReachable ? report.AskedAt : before?.Holdings.ReportedAt;
        if (inventory.Version == 0 || reportedAt is null)
        {
            return null;
        }

        if (!isListNew && ReferenceEquals(before?.Source, inventory) && before.Holdings.ReportedAt == reportedAt)
        {
            return null;
        }

        var holdings = HoldingsOf(node, inventory.Images.Where(image => list.HasName(image.Name)), before?.Holdings);
        if (ReferenceEquals(before?.Source, inventory) && holdings.ReportedAt == reportedAt)
        {
            return null;
        }

        return new Entry(holdings with { ReportedAt = reportedAt.Value, List = null }, inventory);
    }

    /// <summary>Returns null if there is nothing new.</summary>
    private Entry? ReadListed(Node node, AgentReport? report, Entry? before, IReadOnlyList<WatchList> sent)
    {
        if (report is not { IsReachable: true, Reply.Watched: not 0 and var version }
            || sent.LastOrDefault(list => list.Version == version) is not { } list)
        {
            return null;
        }

        if (before?.Holdings.List == list && ReferenceEquals(before.Source, report.Images) && before.Holdings.ReportedAt == report.AskedAt)
        {
            return null;
        }

        var images = report.Images.Where(held => held.Position < list.Images.Count)
            .Select(held => reports.Pool.Share(held.Image with { Name = list.NameOf(list.Images[held.Position])! }))
            .DistinctBy(image => image.Name, StringComparer.Ordinal);
        return new Entry(HoldingsOf(node, images, before?.Holdings) with { ReportedAt = report.AskedAt, List = list }, report.Images);
    }

    private bool Forget(Node[] nodes, DateTimeOffset now)
    {
        var names = nodes.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        var hasChanged = false;
        foreach (var (node, entry) in _nodes)
        {
            var isSilent = now - entry.Holdings.ReportedAt > Memory && reports.Of(node)?.IsReachable != true;
            if (isSilent || !names.Contains(node))
            {
                hasChanged |= _nodes.TryRemove(node, out _);
            }
        }

        return hasChanged;
    }

    private Dictionary<string, List<string>> IndexHolders()
    {
        var holders = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var (node, entry) in _nodes)
        {
            foreach (var image in entry.Holdings.Images)
            {
                if (!holders.TryGetValue(image.Name, out var nodes))
                {
                    nodes = new List<string>(HoldersOf(image.Name).Count);
                    holders[image.Name] = nodes;
                }

                nodes.Add(node);
            }
        }

        return holders;
    }

    /// <summary>A node's holdings, and the part of its report that they were read from.</summary>
    private sealed record Entry(Holdings Holdings, object Source);
}
