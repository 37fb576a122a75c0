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

    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(200);

    private readonly ConcurrentDictionary<string, bool> _awaited = new(StringComparer.Ordinal);
    private readonly WorkQueue<string> _queue = new(time);

    private TimeSpan Interval
    {
        get
        {
            var round = TimeSpan.FromSeconds(_awaited.Count) / MaxQueriesPerSecond;
            return round > s_minInterval ? round : s_minInterval;
        }
    }

    public void Start(string node)
    {
        if (_awaited.TryAdd(node, true))
        {
            _queue.AddAfter(node, Interval);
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

        if (cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, name)) is { } node && addresses.Of(node) is { } agent)
        {
            await poller.AskIfReadyAsync(name, agent, cancellationToken);
        }

        return Interval;
    }

    [LoggerMessage(EventId = 420, Level = LogLevel.Error, Message = "The query of the starting agent of {Node} failed, retrying")]
    private partial void LogFailed(string node, Exception exception);
}
