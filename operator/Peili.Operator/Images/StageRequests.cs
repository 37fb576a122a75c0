using Peili.AgentApi;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Resources;

namespace Peili.Operator.Images;

/// <summary>
/// Merges what all ImageSets stage on a node into one request, and sends it until the agent confirms it. Only the worker of the
/// ImageSets' queue uses it.
/// </summary>
internal sealed partial class StageRequests(
    ClusterCache cache,
    AgentReports reports,
    AgentAddresses addresses,
    AgentClient agents,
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
    private Dictionary<string, Request> _requests = new(StringComparer.Ordinal);
    private DateTimeOffset? _start;

    /// <summary>Replaces what a set stages, by node.</summary>
    public void Set(string set, IReadOnlyDictionary<string, IReadOnlyList<StagedImage>> staged) => _sets[set] = staged;

    public void Remove(string set) => _sets.Remove(set);

    public bool CanStage(string node) => reports.Of(node)?.Reply?.Staging is not null;

    public StagingState? StateOf(string node, string reference) =>
        _requests.TryGetValue(node, out var request) && reports.Of(node)?.Reply?.Staging is { } status && status.Version == request.Version
            && Array.IndexOf(request.Images, reference) is >= 0 and var position && position < status.States.Length
            ? (StagingState)status.States[position]
            : null;

    /// <summary>Calls the agents that have another list than they should, also because they have restarted.</summary>
    public async Task SendAsync(CancellationToken cancellationToken)
    {
        var now = time.GetUtcNow();
        var isTakingOver = now - (_start ??= now) < s_takeover;
        var requests = new Dictionary<string, Request>(StringComparer.Ordinal);
        var due = new List<(Node Node, Request Request)>();
        foreach (var node in cache.Nodes.Items.Values)
        {
            var (report, before) = (reports.Of(node.Name), _requests.GetValueOrDefault(node.Name));
            var images = ImagesFor(node.Name);
            if (report?.Reply?.Staging is not { } status || (images.Length == 0 && before is null && (status.Version == 0 || isTakingOver)))
            {
                continue;
            }

            var request = before?.Images.SequenceEqual(images, StringComparer.Ordinal) == true ? before : new Request(images);
            if (report.IsReachable && status.Version != request.Version && now - request.SentAt >= s_repeat)
            {
                request = request with { SentAt = now };
                due.Add((node, request));
            }

            requests[node.Name] = request;
        }

        _requests = requests;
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
                await agents.StageAsync(agent, message, cancellationToken);
            }
        }
        catch (AgentUnreachableException exception)
        {
            LogFailed(node.Name, exception.Message);
        }
    }

    [LoggerMessage(EventId = 240, Level = LogLevel.Information, Message = "Request to stage images on {Node} failed, retrying: {Reason}")]
    private partial void LogFailed(string node, string reason);

    private sealed record Request(string[] Images)
    {
        public ulong Version { get; } = Images.Length == 0 ? 0 : WatchList.VersionOf(Images);

        public DateTimeOffset SentAt { get; init; }
    }
}
