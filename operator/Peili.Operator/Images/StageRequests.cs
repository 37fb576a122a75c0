using Peili.AgentApi;
using Peili.Kubernetes.Models;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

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
    private const int AtOnce = 32;

    /// <summary>References of at most 512 characters and a digest stay within the size of a request.</summary>
    private const int MaxImages = 800;

    private static readonly TimeSpan s_repeat = TimeSpan.FromSeconds(10);

    /// <summary>For this long a new leader leaves what the last one has staged. It will probably ask for the same.</summary>
    private static readonly TimeSpan s_takeover = TimeSpan.FromMinutes(10);

    private readonly SortedDictionary<string, IReadOnlyDictionary<string, IReadOnlyList<StagedImage>>> _sets = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Request> _requests = new(StringComparer.Ordinal);
    private DateTimeOffset? _start;

    /// <summary>Replaces what a set stages, by node.</summary>
    public void Set(string set, IReadOnlyDictionary<string, IReadOnlyList<StagedImage>> staged) => _sets[set] = staged;

    public void Remove(string set) => _sets.Remove(set);

    public bool CanStage(string node) => reports.Of(node)?.Reply?.Staging is not null;

    public bool SupportsRegistryOnly(string node) => reports.Of(node)?.Reply?.Staging?.SupportsRegistryOnly == true;

    public uint ProgressOf(string node) => reports.Of(node)?.Reply?.Staging?.Progress ?? 0;

    /// <summary>Whether the agent of a node has accepted its current request.</summary>
    public bool IsAccepted(string node) => _requests.GetValueOrDefault(node)?.IsAccepted == true;

    public StagingState? StateOf(string node, string reference) =>
        _requests.TryGetValue(node, out var request) && reports.Of(node)?.Reply?.Staging is { } status && status.Version == request.Version
            && Array.IndexOf(request.Images, reference) is >= 0 and var position && position < status.States.Length
            ? (StagingState)status.States[position]
            : null;

    /// <summary>Calls the agents that have another list than they should, also because they have restarted.</summary>
    public Task SendAsync(CancellationToken cancellationToken)
    {
        foreach (var gone in _requests.Keys.Where(node => !cache.Nodes.Items.ContainsKey(new NamespacedName(null, node))).ToArray())
        {
            _requests.Remove(gone);
        }

        return SendAsync(cache.Nodes.Items.Values, cancellationToken);
    }

    /// <summary>The same for some nodes.</summary>
    public async Task SendAsync(IEnumerable<Node> nodes, CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var isTakingOver = now - (_start ??= now) < s_takeover;
        var due = new List<(Node Node, Request Request)>();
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

            // The report may be older than the last request, so its version does not prove that the agent has a new one.
            if (report.IsReachable && (status.Version != request.Version || !request.IsAccepted) && now - request.SentAt >= s_repeat)
            {
                request.SentAt = now;
                request.IsAccepted = false;
                due.Add((node, request));
            }

            _requests[node.Name] = request;
        }

        var options = new ParallelOptions { MaxDegreeOfParallelism = AtOnce, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(due, options, async (call, token) => await SendAsync(call.Node, call.Request, token));
    }

    private string[] ImagesFor(string node) => !_sets.Values.Any(set => set.ContainsKey(node)) ? []
        : [.. _sets.Values.SelectMany(set => set.GetValueOrDefault(node) ?? []).OrderByDescending(image => image.Since)
            .Select(image => image.Reference).Distinct(StringComparer.Ordinal).Take(MaxImages)];

    private async Task SendAsync(Node node, Request request, CancellationToken cancellationToken)
    {
        try
        {
            if (addresses.Of(node) is { } agent)
            {
                var message = new StageRequest { Version = request.Version, Images = { request.Images } };
                message.RegistryOnly.AddRange(request.RegistryOnly);
                await agents.StageAsync(agent, message, cancellationToken);
                request.IsAccepted = true;
            }
        }
        catch (AgentUnreachableException exception)
        {
            LogFailed(node.Name, exception.Message);
        }
    }

    [LoggerMessage(EventId = 240, Level = LogLevel.Information, Message = "Request to stage images on {Node} failed, retrying: {Reason}")]
    private partial void LogFailed(string node, string reason);

    private sealed class Request(string[] images, string[] registryOnly)
    {
        public string[] Images => images;

        public string[] RegistryOnly => registryOnly;

        public ulong Version { get; } =
            images.Length + registryOnly.Length == 0 ? 0 : WatchList.VersionOf([.. images, "", .. registryOnly]);

        public DateTimeOffset SentAt { get; set; }

        public bool IsAccepted { get; set; }

        public bool Lists(string[] otherImages, string[] otherRegistryOnly) => images.SequenceEqual(otherImages, StringComparer.Ordinal)
            && registryOnly.SequenceEqual(otherRegistryOnly, StringComparer.Ordinal);
    }
}
