using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Merges what all ImageSets pin on a node into one request, and sends it until the agent confirms it. Only the worker of the ImageSets'
/// queue uses it.
/// </summary>
internal sealed class PinRequests(ClusterCache cache, AgentReports reports, AgentAddresses addresses, AgentClient agents, TimeProvider time)
    : INodePins
{
    private const string DiskPressureTaint = "node.kubernetes.io/disk-pressure";

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    private readonly ListSender<PinRequest> _sender = new(reports, addresses.Of, agents.PinAsync, s_retryInterval, time);
    private readonly Dictionary<string, IReadOnlySet<(string Node, string Digest)>> _sets = new(StringComparer.Ordinal);
    private HashSet<(string Node, string Obstacle)> _obstacles = [];
    private Dictionary<(string Node, string Digest), string> _refusals = [];

    /// <summary>Replaces what a set pins. Returns true if that has changed.</summary>
    public bool Set(string set, IReadOnlySet<(string Node, string Digest)> pins)
    {
        var hasChanged = _sets.GetValueOrDefault(set)?.SetEquals(pins) != true;
        _sets[set] = pins;
        return hasChanged;
    }

    public void Remove(string set) => _sets.Remove(set);

    public string? ObstacleOf(Node node)
    {
        if (node.Taints.Any(taint => taint.Key == DiskPressureTaint))
        {
            return "the node has DiskPressure";
        }

        return StatusOf(node) switch
        {
            null => "the agent is not upgraded yet",
            { Obstacle.Length: > 0 } status => status.Obstacle,
            _ => null,
        };
    }

    public string? RefusalOf(string node, string digest) => _refusals.GetValueOrDefault((node, digest));

    /// <summary>Reads the agents' reports. Returns true if the sets must be planned again.</summary>
    public bool ReadReports()
    {
        var obstacles = new HashSet<(string Node, string Obstacle)>();
        var refusals = new Dictionary<(string Node, string Digest), string>();
        foreach (var node in cache.Nodes.Items.Values)
        {
            if (ObstacleOf(node) is { } obstacle)
            {
                obstacles.Add((node.Name, obstacle));
            }

            foreach (var refusal in StatusOf(node)?.Refusals ?? [])
            {
                refusals[(node.Name, refusal.Digest)] = refusal.Reason;
            }
        }

        var hasChanged = !obstacles.SetEquals(_obstacles) || !refusals.ToHashSet().SetEquals(_refusals);
        _obstacles = obstacles;
        _refusals = refusals;
        return hasChanged;
    }

    /// <summary>Calls the agents that have another list than they should, also because they have restarted.</summary>
    /// <returns>The time after which to send again; null if all agents that respond have their lists.</returns>
    public Task<TimeSpan?> SendAsync(CancellationToken cancellationToken)
    {
        // A new leader would otherwise remove the pins of the sets that it has yet to plan.
        var areAllPlanned = cache.ImageSets.Items.Values
            .All(set => set.Spec.Copies == 0 || set.Metadata.DeletionTimestamp is not null || _sets.ContainsKey(set.Key.Name));
        var digests = _sets.Values.SelectMany(pins => pins).ToLookup(pin => pin.Node, pin => pin.Digest, StringComparer.Ordinal);
        var lists = new Dictionary<string, NodeList<PinRequest>>(StringComparer.Ordinal);
        foreach (var node in cache.Nodes.Items.Values)
        {
            var mayPin = ObstacleOf(node) is null;
            if (reports.Of(node.Name) is { IsReachable: true, Reply.Pinning: { } status } && (areAllPlanned || !mayPin))
            {
                var request = RequestFor(mayPin ? digests[node.Name] : []);
                lists[node.Name] = new(node, request, request.Version, status.Version);
            }
        }

        _sender.Retain(lists.ContainsKey);
        return _sender.SendAsync([.. lists.Values], cancellationToken);
    }

    private static PinRequest RequestFor(IEnumerable<string> digests)
    {
        string[] ordered = [.. digests.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        return new PinRequest { Version = ordered.Length == 0 ? 0 : WatchList.VersionOf(ordered), Digests = { ordered } };
    }

    private PinningStatus? StatusOf(Node node) => reports.Of(node.Name)?.Reply?.Pinning;
}
