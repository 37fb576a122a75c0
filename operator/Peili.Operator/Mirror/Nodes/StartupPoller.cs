using System.Collections.Concurrent;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Queues;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Asks the agents for which a startup taint waits, ten times as often as <see cref="AgentPoller"/>. Without such a node it does nothing.
/// </summary>
internal sealed partial class StartupPoller(
    ClusterCache cache, AgentAddresses addresses, AgentPoller poller, TimeProvider time, ILogger<StartupPoller> logger) : IDisposable
{
    private const int MaxConcurrentQueries = 16;
    private const int MaxQueriesPerSecond = 100;

    /// <summary>A refused connection is cheap. An answer needs a TLS handshake, and the operator has half a core.</summary>
    private const int MaxAnswersPerSecond = 20;

    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>For each node, whether its agent answered the last query.</summary>
    private readonly ConcurrentDictionary<string, bool> _awaited = new(StringComparer.Ordinal);
    private readonly WorkQueue<string> _queue = new(time);

    public void Start(string node)
    {
        if (_awaited.TryAdd(node, false))
        {
            _queue.AddAfter(node, IntervalAfter(hasAnswered: false));
        }
    }

    public void Stop(string node) => _awaited.TryRemove(node, out _);

    public Task RunAsync(CancellationToken cancellationToken) =>
        _queue.RunAsync(MaxConcurrentQueries, AskAsync, LogFailed, cancellationToken);

    public void Dispose() => _queue.Dispose();

    private async Task<TimeSpan?> AskAsync(string name, CancellationToken cancellationToken)
    {
        if (!_awaited.ContainsKey(name))
        {
            return null;
        }

        var hasAnswered = false;
        if (cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, name)) is { } node && addresses.Of(node) is { } agent)
        {
            hasAnswered = await poller.AskIfReadyAsync(agent, cancellationToken);
        }

        _awaited.TryUpdate(name, hasAnswered, comparisonValue: !hasAnswered);
        return IntervalAfter(hasAnswered);
    }

    private TimeSpan IntervalAfter(bool hasAnswered)
    {
        var round = hasAnswered
            ? TimeSpan.FromSeconds(_awaited.Count(node => node.Value)) / MaxAnswersPerSecond
            : TimeSpan.FromSeconds(_awaited.Count) / MaxQueriesPerSecond;
        return round > s_minInterval ? round : s_minInterval;
    }

    [LoggerMessage(EventId = 420, Level = LogLevel.Error, Message = "The query of the starting agent of {Node} failed, retrying")]
    private partial void LogFailed(string node, Exception exception);
}
