using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Tracks which nodes have the images of ImageSets. Agents announce each change, so none is polled for it. An agent reports either an
/// inventory of all its images or, if they are too many, its part of a list that <see cref="WatchRequests"/> has sent.
/// </summary>
internal sealed class WatchedImages(
    ClusterCache cache,
    ControllerQueue<ImageSetController> queue,
    AgentReports reports,
    AgentPoller poller,
    AgentAddresses addresses,
    NodeHoldings holdings,
    WatchRequests requests,
    TimeProvider time) : INodeImages
{
    /// <summary>Time after which the copies of a node that does not answer are reported as unreachable.</summary>
    private static readonly TimeSpan s_silence = TimeSpan.FromSeconds(30);

    /// <summary>Time for which reports on a new image are awaited, and after which no further one is expected.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    /// <summary>The same while reports keep arriving. Thousands of agents take longer.</summary>
    private static readonly TimeSpan s_longestPatience = TimeSpan.FromMinutes(5);

    private readonly Dictionary<string, DateTimeOffset> _unsettled = new(StringComparer.Ordinal);
    private volatile WatchList _list = WatchList.Empty;
    private HashSet<string> _leftOut = [];
    private HashSet<string> _notFound = [];
    private Task _sending = Task.CompletedTask;

    /// <summary>Reads the ImageSets and the agents' reports, and starts sending the agents' lists. Returns true if there is news.</summary>
    public async Task<bool> TellAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        Node[] nodes = [.. cache.Nodes.Items.Values.Where(node => node.Mirror is not null)];
        var before = _list;
        var hasNews = UpdateList(now);
        if (nodes.Length <= AgentPoller.SmallCluster && HasNewListedImage(before))
        {
            await RefreshInventoriesAsync(nodes, cancellationToken);
        }

        requests.Update(_list, nodes, now);
        hasNews |= holdings.Update(nodes, _list, requests.Published, now);
        hasNews |= UpdateNotFound(nodes);
        hasNews |= Settle(nodes, now);

        // ImageSets are planned meanwhile.
        var wasSending = !_sending.IsCompleted;
        if (!wasSending)
        {
            var last = _sending;
            _sending = SendAsync(nodes, cancellationToken);
            await last;
        }

        if (wasSending || requests.IsPaused)
        {
            queue.AddSoon(ControllerQueue.SharedKey);
        }

        return hasNews;
    }

    /// <summary>Why a node cannot have images; null if it can, or its agent may be about to start.</summary>
    public string? WhyNot(Node node)
    {
        if (addresses.Of(node) is null)
        {
            return "no agent can run there";
        }

        return time.GetUtcNow() - reports.Of(node.Name)?.UnreachableSince > NodeHoldings.Memory ? "the agent does not respond" : null;
    }

    public bool IsSettled(string image) => _list.Contains(image) && !_unsettled.ContainsKey(image);

    public bool IsLeftOut(string image) => _leftOut.Contains(image);

    public bool IsKnown(string node, string image) => IsReachable(node) && ListReportedBy(node)?.Contains(image) == true;

    public bool IsReachable(string node) => reports.Of(node)?.IsReachable == true;

    public bool IsSilent(string node) => time.GetUtcNow() - reports.Of(node)?.UnreachableSince > s_silence;

    public bool WasNotFound(string image) => _list.NameOf(image) is { } name && _notFound.Contains(name);

    public DateTimeOffset SeenAt(string node) => holdings.Of(node)?.ReportedAt ?? default;

    public string PlatformOf(string node) => holdings.Of(node)?.Platform ?? "";

    public HeldImage? Find(string node, string image) => _list.NameOf(image) is { } name ? holdings.Of(node)?.Find(name) : null;

    public IReadOnlyList<string> HoldersOf(string image) => _list.NameOf(image) is { } name ? holdings.HoldersOf(name) : [];

    /// <summary>Returns the images that a node's last report covers; null if it has not reported.</summary>
    private WatchList? ListReportedBy(string node) => holdings.Of(node) is { } held ? held.List ?? _list : null;

    private async Task SendAsync(Node[] nodes, CancellationToken cancellationToken)
    {
        // After a start, plans wait for the inventories, so those calls go first.
        var hasAskedAll = poller.AskedAll.IsCompleted;
        var recipients = Array.FindAll(nodes, node => hasAskedAll || reports.Of(node.Name)?.Inventory is null);
        var retryAfter = await requests.SendAsync(recipients, cancellationToken);
        if (recipients.Length < nodes.Length || retryAfter == TimeSpan.Zero)
        {
            queue.AddSoon(ControllerQueue.SharedKey);
        }
        else if (retryAfter is { } delay)
        {
            queue.AddAfter(ControllerQueue.SharedKey, delay);
        }
    }

    private bool UpdateList(DateTimeOffset now)
    {
        var list = new WatchList([.. cache.ImageSets.Items.Values]);
        _leftOut = list.LeftOut;
        if (list.Version == _list.Version && list.CommonVersion == _list.CommonVersion)
        {
            return false;
        }

        foreach (var image in list.Images.Where(image => !_list.Contains(image)))
        {
            _unsettled[image] = now;
        }

        _list = list;
        return true;
    }

    private bool HasNewListedImage(WatchList before) => before != _list
        && cache.ImageSets.Items.Values.SelectMany(set => set.Spec.Images).Any(image => _list.Contains(image) && !before.Contains(image));

    /// <summary>
    /// An announcement takes seconds, and somebody may list an image that a node has just got. The image of a workload needs no query:
    /// its set waits for the report of the pod's node.
    /// </summary>
    private Task RefreshInventoriesAsync(Node[] nodes, CancellationToken cancellationToken) => Task.WhenAll(
        from node in nodes
        where reports.Of(node.Name) is { IsReachable: true, Inventory: not null }
        let agent = addresses.Of(node)
        where agent is not null
        select poller.AskAsync(agent, cancellationToken));

    /// <summary>Agents report an image by the reference in their list, or else by containerd's name.</summary>
    private bool UpdateNotFound(Node[] nodes)
    {
        var before = _notFound;
        _notFound = nodes.Select(node => reports.Of(node.Name)).Where(report => report is { IsReachable: true, Reply.NotFound.Count: > 0 })
            .SelectMany(report => report!.Reply!.NotFound).Select(image => _list.NameOf(image) ?? image).Where(_list.HasName)
            .ToHashSet(StringComparer.Ordinal);
        return !_notFound.IsSubsetOf(before);
    }

    /// <summary>An image is settled when every agent that can has reported on it, or when the wait for them is over.</summary>
    private bool Settle(Node[] nodes, DateTimeOffset now)
    {
        if (_unsettled.Count == 0)
        {
            return false;
        }

        var areReportsArriving = now - holdings.LastArrival < s_patience;
        var patience = areReportsArriving ? s_longestPatience : s_patience + WatchRequests.PauseFor(nodes.Length);
        var reported = nodes.Where(CanReport).Select(node => ListReportedBy(node.Name)).Distinct().ToList();
        var settled = _unsettled
            .Where(image => now - image.Value >= patience || reported.TrueForAll(list => list?.Contains(image.Key) == true))
            .ToList();
        settled.ForEach(image => _unsettled.Remove(image.Key));
        return settled.Count > 0;
    }

    private bool CanReport(Node node) => reports.Of(node.Name) is { } report
        ? report is { IsReachable: true, Inventory: not { Version: 0 } }
        : addresses.Of(node) is not null;
}
