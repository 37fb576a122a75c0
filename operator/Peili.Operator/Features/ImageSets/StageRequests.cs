using Peili.AgentApi;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Merges what all ImageSets stage on a node, and what they leave to the registry there, into one request, and sends it until the agent
/// confirms it. Only the worker of the ImageSets' queue uses it.
/// </summary>
internal sealed partial class StageRequests(
    ClusterCache cache,
    AgentReports reports,
    AgentAddresses addresses,
    AgentClient agents,
    RegistryOnlyPulls registryOnly,
    TimeProvider time,
    ILogger<StageRequests> logger) : INodeStaging
{
    /// <summary>References of at most 512 characters and a digest stay within the size of a request.</summary>
    private const int MaxImages = 800;

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    /// <summary>For this long a new leader leaves what the last one has staged. It will probably ask for the same.</summary>
    private static readonly TimeSpan s_takeover = TimeSpan.FromMinutes(10);

    private readonly SortedDictionary<string, IReadOnlyDictionary<string, IReadOnlyList<StagedImage>>> _sets = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Request> _requests = new(StringComparer.Ordinal);

    private readonly ListSender<Request> _sender = new(
        reports, addresses.Of, (agent, request, token) => agents.StageAsync(agent, request.ToMessage(), token), s_retryInterval, time)
    {
        Failed = (node, reason) => LogFailed(logger, node, reason),
    };

    private DateTimeOffset? _start;

    /// <summary>Replaces what a set stages, by node.</summary>
    public void Set(string set, IReadOnlyDictionary<string, IReadOnlyList<StagedImage>> staged) => _sets[set] = staged;

    public void Remove(string set) => _sets.Remove(set);

    public uint ProgressOf(string node) => reports.Of(node)?.Reply?.Staging?.Progress ?? 0;

    /// <summary>Whether the agent of a node has accepted its current request.</summary>
    public bool IsAccepted(string node) => _requests.TryGetValue(node, out var request) && _sender.IsAccepted(node, request.Version);

    public StagingState? StateOf(string node, string reference) =>
        _requests.TryGetValue(node, out var request) && reports.Of(node)?.Reply?.Staging is { } status && status.Version == request.Version
            && Array.IndexOf(request.Images, reference) is >= 0 and var position && position < status.States.Length
            ? (StagingState)status.States[position]
            : null;

    /// <summary>Calls the agents that have another list than they should, also because they have restarted.</summary>
    /// <returns>The time after which to send again; null if all agents that respond have their lists.</returns>
    public Task<TimeSpan?> SendAsync(CancellationToken cancellationToken)
    {
        foreach (var gone in _requests.Keys.Where(node => !cache.Nodes.Items.ContainsKey(new NamespacedName(null, node))).ToArray())
        {
            _requests.Remove(gone);
        }

        _sender.Retain(_requests.ContainsKey);
        return SendAsync(cache.Nodes.Items.Values, cancellationToken);
    }

    /// <summary>The same for some nodes.</summary>
    public Task<TimeSpan?> SendAsync(IEnumerable<Node> nodes, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var isTakingOver = now - (_start ??= now) < s_takeover;
        var lists = new List<NodeList<Request>>();
        foreach (var node in nodes)
        {
            var (report, before) = (reports.Of(node.Name), _requests.GetValueOrDefault(node.Name));
            var images = ImagesFor(node.Name);
            var unverified = registryOnly.On(node.Name);
            var isEmpty = images.Length + unverified.Length == 0;
            if (report?.Reply?.Staging is not { } status || (isEmpty && before is null && (status.Version == 0 || isTakingOver)))
            {
                _requests.Remove(node.Name);
                continue;
            }

            var request = before?.Lists(images, unverified) == true ? before : new Request(images, unverified);
            _requests[node.Name] = request;
            if (report.IsReachable)
            {
                lists.Add(new(node, request, request.Version, status.Version));
            }
        }

        return _sender.SendAsync(lists, cancellationToken);
    }

    private string[] ImagesFor(string node) => !_sets.Values.Any(set => set.ContainsKey(node)) ? []
        : [.. _sets.Values.SelectMany(set => set.GetValueOrDefault(node) ?? []).OrderByDescending(image => image.Since)
            .Select(image => image.Reference).Distinct(StringComparer.Ordinal).Take(MaxImages)];

    [LoggerMessage(EventId = 240, Level = LogLevel.Information, Message = "Request to stage images on {Node} failed, retrying: {Reason}")]
    private static partial void LogFailed(ILogger logger, string node, string reason);

    private sealed class Request(string[] images, string[] registryOnly)
    {
        public string[] Images => images;

        public ulong Version { get; } =
            images.Length + registryOnly.Length == 0 ? 0 : WatchList.VersionOf([.. images, "", .. registryOnly]);

        public StageRequest ToMessage() => new() { Version = Version, Images = { images }, RegistryOnly = { registryOnly } };

        public bool Lists(string[] otherImages, string[] otherRegistryOnly) => images.SequenceEqual(otherImages, StringComparer.Ordinal)
            && registryOnly.SequenceEqual(otherRegistryOnly, StringComparer.Ordinal);
    }
}
