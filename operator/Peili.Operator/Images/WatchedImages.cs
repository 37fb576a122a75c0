using System.Collections.Concurrent;
using Peili.AgentApi;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>
/// Sends the images of all ImageSets to the agents, and collects their reports. An agent announces when a watched image comes or goes,
/// so nobody has to be asked again and again. The list changes with every workload, so reports on an earlier list stay valid.
/// </summary>
internal sealed class WatchedImages(
    ClusterCache cache, AgentReports reports, AgentAddresses addresses, AgentClient agents, TimeProvider time) : INodeImages
{
    private const int AtOnce = 32;

    /// <summary>The number of lists for which reports are accepted.</summary>
    private const int RecentLists = 8;

    /// <summary>Time after which an agent is told again if its status does not show that it was told. One of an earlier release never will.</summary>
    private static readonly TimeSpan s_repeat = TimeSpan.FromMinutes(1);

    /// <summary>Time for which a node that does not answer counts as having what it had: agents and nodes are restarted.</summary>
    private static readonly TimeSpan s_memory = TimeSpan.FromMinutes(5);

    /// <summary>Time after which the copies of such a node are reported as unreachable.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(30);

    /// <summary>Time for which reports on a new image are awaited, and after which no further one is expected.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    /// <summary>The same while reports keep arriving. Thousands of agents take longer.</summary>
    private static readonly TimeSpan s_longestPatience = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, (ulong Version, DateTimeOffset At, bool IsOutdated)> _told = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Holdings> _known = new(StringComparer.Ordinal);
    private readonly Dictionary<string, DateTimeOffset> _unsettled = new(StringComparer.Ordinal);
    private readonly List<WatchList> _lists = [new([])];
    private HashSet<string> _leftOut = [];
    private HashSet<string> _notFound = [];
    private volatile Dictionary<string, List<string>> _holders = [];
    private DateTimeOffset _changedAt;
    private DateTimeOffset _reportedAt;
    private Task _telling = Task.CompletedTask;

    private WatchList Current => _lists[^1];

    /// <summary>Takes what agents report, and tells those what to watch that do not know it. Returns true if there is news.</summary>
    public async Task<bool> TellAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        Node[] nodes = [.. cache.Nodes.Items.Values.Where(node => node.Mirror is not null)];

        // A new list costs two calls to every agent: with 5,000 nodes there is one every 50 s at most.
        var pause = TimeSpan.FromSeconds(nodes.Length / 100);
        var hasNews = now - _changedAt >= pause && Renew(now);
        hasNews |= Learn(nodes, now);
        hasNews |= LearnNotFound(nodes);
        hasNews |= Settle(nodes, now - (now - _reportedAt < s_patience ? s_longestPatience : s_patience + pause));

        // ImageSets are planned meanwhile.
        if (_telling.IsCompleted)
        {
            var last = _telling;
            _telling = SendAsync(Current, nodes, now, cancellationToken);
            await last;
        }

        return hasNews;
    }

    /// <summary>Why a node cannot have images; null if it can, or its agent may be about to start.</summary>
    public string? WhyNot(Node node) =>
        addresses.Of(node) is null ? "no agent can run there"
        : IsOutdated(node.Name) ? "the agent is of a release without ImageSets"
        : reports.Of(node.Name)?.UnreachableSince is { } since && time.GetUtcNow() - since > s_memory ? "the agent does not respond"
        : null;

    public bool IsSettled(string image) => Current.Positions.ContainsKey(image) && !_unsettled.ContainsKey(image);

    public bool IsLeftOut(string image) => _leftOut.Contains(image);

    public bool IsKnown(string node, string image) =>
        IsReachable(node) && _known.TryGetValue(node, out var holdings) && holdings.List.Positions.ContainsKey(image);

    public bool IsReachable(string node) => reports.Of(node)?.IsReachable == true;

    public bool IsSilent(string node) => time.GetUtcNow() - reports.Of(node)?.UnreachableSince > s_silence;

    public bool WasNotFound(string image) => _notFound.Contains(image);

    public DateTimeOffset SeenAt(string node) => _known.TryGetValue(node, out var holdings) ? holdings.At : default;

    public string PlatformOf(string node) => _known.GetValueOrDefault(node)?.Platform ?? "";

    public HeldImage? Find(string node, string image) =>
        _known.TryGetValue(node, out var holdings) && holdings.List.Positions.TryGetValue(image, out var position)
            && holdings.Images.AsSpan().BinarySearch(new PositionKey(position)) is >= 0 and var index
            ? holdings.Images[index]
            : null;

    public IReadOnlyList<string> HoldersOf(string image) => _holders.GetValueOrDefault(image) ?? [];

    private bool IsOutdated(string node) => _told.TryGetValue(node, out var told) && told.IsOutdated;

    private bool Renew(DateTimeOffset now)
    {
        var list = new WatchList(cache.ImageSets.Items.Values);
        _leftOut = list.LeftOut;
        if (list.Version == Current.Version)
        {
            return false;
        }

        foreach (var image in list.Images.Where(image => !Current.Positions.ContainsKey(image)))
        {
            _unsettled[image] = now;
        }

        _lists.Add(list);
        _lists.RemoveRange(0, Math.Max(_lists.Count - RecentLists, 0));
        _changedAt = now;
        return true;
    }

    private bool Learn(Node[] nodes, DateTimeOffset now)
    {
        var hasNews = false;
        var names = nodes.Select(node => node.Name).ToHashSet(StringComparer.Ordinal);
        foreach (var gone in _told.Keys.Where(node => !names.Contains(node)))
        {
            _told.TryRemove(gone, out _);
        }

        if (Current.Version == 0)
        {
            // Nobody reports on an empty list, so what is known would grow old.
            _known.Clear();
            _holders = [];
            return false;
        }

        foreach (var gone in _known.Where(node => !names.Contains(node.Key) || (now - node.Value.At > s_memory && !IsReachable(node.Key))))
        {
            hasNews |= _known.TryRemove(gone);
            _told.TryRemove(gone.Key, out _);
        }

        foreach (var node in nodes)
        {
            var before = _known.GetValueOrDefault(node.Name);
            if (reports.Of(node.Name) is { IsReachable: true, Reply.Watched: not 0 and var version } report
                && _lists.FindLast(list => list.Version == version) is { } reported
                && (before?.List != reported || before.Images != report.Images || before.At != report.AskedAt))
            {
                hasNews |= before?.List != reported || !before.Images.SequenceEqual(report.Images);
                _reportedAt = before?.List != reported ? now : _reportedAt;
                _known[node.Name] = new Holdings(reported, report.Images, node.Platform, report.AskedAt);
            }
        }

        if (hasNews)
        {
            _holders = IndexHolders();
        }

        return hasNews;
    }

    private bool LearnNotFound(Node[] nodes)
    {
        var before = _notFound;
        _notFound = nodes.Select(node => reports.Of(node.Name)).Where(report => report is { IsReachable: true, Reply.NotFound.Count: > 0 })
            .SelectMany(report => report!.Reply!.NotFound).ToHashSet(StringComparer.Ordinal);
        return !_notFound.IsSubsetOf(before);
    }

    private Dictionary<string, List<string>> IndexHolders()
    {
        var holders = new Dictionary<string, List<string>>(StringComparer.Ordinal);
        foreach (var (node, holdings) in _known)
        {
            foreach (var image in holdings.Images.Where(image => image.Position < holdings.List.Images.Count))
            {
                var name = holdings.List.Images[image.Position];
                (holders.GetValueOrDefault(name) ?? (holders[name] = [])).Add(node);
            }
        }

        return holders;
    }

    /// <summary>An image is settled when every agent that can has reported on it, or when it was added before a time.</summary>
    private bool Settle(Node[] nodes, DateTimeOffset addedBefore)
    {
        if (_unsettled.Count == 0)
        {
            return false;
        }

        var reported = nodes
            .Where(node => reports.Of(node.Name) is { } report
                ? report.IsReachable && !IsOutdated(node.Name)
                : addresses.Of(node) is not null)
            .Select(node => _known.GetValueOrDefault(node.Name)?.List).Distinct().ToList();
        var settled = _unsettled
            .Where(image => image.Value <= addedBefore || reported.TrueForAll(list => list?.Positions.ContainsKey(image.Key) == true))
            .ToList();
        settled.ForEach(image => _unsettled.Remove(image.Key));
        return settled.Count > 0;
    }

    private async Task SendAsync(WatchList list, Node[] nodes, DateTimeOffset now, CancellationToken cancellationToken)
    {
        var request = new Lazy<byte[]>(list.ToRequest);
        var untold = nodes.Where(node => reports.Of(node.Name) is { IsReachable: true, Reply: { } reply } && reply.Watched != list.Version
            && !(_told.TryGetValue(node.Name, out var told) && told.Version == list.Version && now - told.At < s_repeat));
        var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(untold, options, async (node, token) =>
        {
            var isOutdated = IsOutdated(node.Name);
            if (addresses.Of(node) is { } agent)
            {
                try
                {
                    await agents.WatchAsync(agent, request.Value, token);
                    isOutdated = false;
                }
                catch (AgentUnreachableException exception)
                {
                    // Where it is not the release, its NodeMirrorStatus says why. It is told again.
                    isOutdated |= exception.IsUnknownMethod;
                }
            }

            _told[node.Name] = (list.Version, time.GetUtcNow(), isOutdated);
        });
    }

    private sealed record Holdings(WatchList List, HeldImage[] Images, string Platform, DateTimeOffset At);

    private readonly record struct PositionKey(int Position) : IComparable<HeldImage>
    {
        public int CompareTo(HeldImage? other) => Position.CompareTo(other!.Position);
    }
}
