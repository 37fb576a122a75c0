using Google.Protobuf;
using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Sends each agent the images of ImageSets, so that it keeps their layers. An agent that reports an inventory gets only the images that
/// its node has or is getting, so a new image costs no call to other nodes. Any other agent gets the whole list, and reports on it.
/// Only the worker of the ImageSets' queue sends.
/// </summary>
internal sealed class WatchRequests(
    AgentReports reports, NodeHoldings holdings, AgentAddresses addresses, AgentClient agents, TimeProvider time)
{
    /// <summary>The number of whole lists on which reports are accepted.</summary>
    private const int MaxRecentLists = 8;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMinutes(1);

    private readonly ListSender<Func<byte[]>> _sender = new(
        reports, addresses.Of, (agent, serialize, token) => agents.WatchAsync(agent, serialize(), token), s_retryInterval, time);

    private readonly Dictionary<string, ILookup<string, string>> _incoming = new(StringComparer.Ordinal);
    private readonly List<WatchList> _published = [WatchList.Empty];
    private WatchList _current = WatchList.Empty;
    private DateTimeOffset _publishedAt;

    /// <summary>The recent lists for all agents, the newest last. Each agent also gets the common part of the newest.</summary>
    public IReadOnlyList<WatchList> Published => _published;

    /// <summary>True while a change of the list for all agents waits for the end of the pause.</summary>
    public bool IsPaused => _current.Version != _published[^1].Version || _current.CommonVersion != _published[^1].CommonVersion;

    /// <summary>The shortest time between two lists for all agents. Each can cost two calls a node: 50 s for 5,000 nodes.</summary>
    public static TimeSpan PauseFor(int nodes) => TimeSpan.FromSeconds(nodes / 100);

    /// <summary>Returns true if a node's agent has yet to accept its partial list. It could not keep the layers of a new image.</summary>
    public bool IsBehind(Node node) => reports.Of(node.Name) is { Inventory.Version: not 0 }
        && ListsFor([node]).Any(list => !_sender.IsAccepted(node.Name, list.Version));

    /// <summary>Replaces the references that a set stages or pulls, by node.</summary>
    public void SetIncoming(string set, ILookup<string, string> references) => _incoming[set] = references;

    public void RemoveIncoming(string set) => _incoming.Remove(set);

    /// <summary>Takes the current images of all ImageSets, and the nodes that have a RegistryMirror.</summary>
    public void Update(WatchList current, Node[] nodes, DateTimeOffset now)
    {
        _current = current;
        _sender.Retain(nodes.Select(node => node.Name).ToHashSet(StringComparer.Ordinal).Contains);
        if (IsPaused && now - _publishedAt >= PauseFor(nodes.Length))
        {
            _published.Add(current);
            _published.RemoveRange(0, Math.Max(_published.Count - MaxRecentLists, 0));
            _publishedAt = now;
        }
    }

    /// <summary>Calls those agents of the nodes that have another list than they should.</summary>
    /// <returns>The time after which to send again; null if all agents that respond have their lists.</returns>
    public Task<TimeSpan?> SendAsync(IEnumerable<Node> nodes, CancellationToken cancellationToken) =>
        _sender.SendAsync([.. ListsFor(nodes)], cancellationToken);

    private IEnumerable<NodeList<Func<byte[]>>> ListsFor(IEnumerable<Node> nodes)
    {
        var published = _published[^1];
        var serialized = new Lazy<byte[]>(published.ToRequest);
        foreach (var node in nodes)
        {
            if (reports.Of(node.Name) is not { IsReachable: true, Reply: { } reply } report)
            {
                continue;
            }

            if (report.Inventory is { Version: not 0 })
            {
                yield return PartialListFor(node, published, reply.Watched);
            }
            else if (report.Inventory is null && NeedsWholeList(report, published))
            {
                yield return new(node, () => serialized.Value, published.Version, reply.Watched);
            }
        }
    }

    /// <summary>An agent that was not asked for its inventory yet may have one.</summary>
    private static bool NeedsWholeList(AgentReport report, WatchList published) => published.Version == 0 || report.WasAskedForInventory;

    private NodeList<Func<byte[]>> PartialListFor(Node node, WatchList published, ulong reportedVersion)
    {
        var current = _current;
        var held = holdings.Of(node.Name);
        var names = (held?.Images ?? []).Select(image => image.Name);
        var version = held?.NamesVersion ?? 0;
        if (_incoming.Values.Any(set => set.Contains(node.Name)))
        {
            var incoming = _incoming.Values.SelectMany(set => set[node.Name]).Select(current.NameOf).OfType<string>();
            string[] all = [.. names.Union(incoming, StringComparer.Ordinal).Order(StringComparer.Ordinal)];
            names = all;
            version = all.Length == 0 ? 0 : WatchList.VersionOf(all);
        }

        version ^= published.CommonVersion;
        return new(node, Serialize, version, reportedVersion);

        byte[] Serialize()
        {
            var request = new WatchRequest { Version = version, Partial = true, SelectsWorkloads = published.SelectsWorkloads };
            request.Images.AddRange(names.Where(current.HasName).Select(current.ReferenceOf));
            request.Kept.AddRange(published.Kept);
            request.Unverified.AddRange(published.Unverified);
            request.Repositories.AddRange(published.ListedRepositories);
            if (request.CalculateSize() > AgentMethods.MaxWatchRequest)
            {
                // The limit counts only the images. This node has nearly all of them, and they name their repositories.
                request.Repositories.Clear();
            }

            return request.ToByteArray();
        }
    }
}
