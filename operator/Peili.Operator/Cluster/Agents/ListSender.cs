using Peili.AgentApi;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Cluster.Agents;

/// <summary>
/// Sends each agent one kind of list, and repeats a call that has failed or whose list the agent has lost. A list is the agent's whole
/// desired state, and has a version that the agent's status reports. Thread-safe.
/// </summary>
/// <param name="reports">The agents' last reports.</param>
/// <param name="addressOf">Returns the address of a node's agent; null if it has none.</param>
/// <param name="send">Makes the call.</param>
/// <param name="retryInterval">The shortest time between two calls with the same list.</param>
/// <param name="time">The clock.</param>
internal sealed class ListSender<TList>(
    AgentReports reports,
    Func<Node, AgentEndpoint?> addressOf,
    Func<AgentEndpoint, TList, CancellationToken, Task> send,
    TimeSpan retryInterval,
    TimeProvider time)
{
    private const int MaxConcurrentCalls = 32;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, Call> _calls = new(StringComparer.Ordinal);

    /// <summary>Called with the node and the error of each failed call.</summary>
    public Action<string, string>? Failed { get; init; }

    /// <summary>Returns true if a node's agent has accepted this version, and has been sent no other since.</summary>
    public bool IsAccepted(string node, ulong version)
    {
        lock (_lock)
        {
            return _calls.TryGetValue(node, out var call) && call.Version == version && call.IsAccepted;
        }
    }

    /// <summary>Returns the failure of the last completed call to a node; null if it succeeded.</summary>
    public AgentUnreachableException? FailureOf(string node)
    {
        lock (_lock)
        {
            return _calls.GetValueOrDefault(node)?.Failure;
        }
    }

    /// <summary>Forgets the calls to all other nodes.</summary>
    public void Retain(Func<string, bool> isRetained)
    {
        lock (_lock)
        {
            foreach (var node in _calls.Keys.Where(node => !isRetained(node)).ToArray())
            {
                _calls.Remove(node);
            }
        }
    }

    /// <summary>Calls the agents that need it.</summary>
    /// <returns>The time after which to send again; null if every agent has its list.</returns>
    public async Task<TimeSpan?> SendAsync(IReadOnlyList<NodeList<TList>> lists, CancellationToken cancellationToken)
    {
        var due = new List<(NodeList<TList> List, Call Call)>();
        foreach (var list in lists)
        {
            if (Schedule(list) is { } call)
            {
                due.Add((list, call));
            }
        }

        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentCalls, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(due, options, (item, token) => CallAsync(item.List, item.Call, token));
        lock (_lock)
        {
            var now = time.GetUtcNow();
            return lists.Min(list => _calls.TryGetValue(list.Node.Name, out var last) ? TimeUntilDue(list, last, now) : null);
        }
    }

    /// <summary>Records and returns a new call; null if none is due.</summary>
    private Call? Schedule(NodeList<TList> list)
    {
        var now = time.GetUtcNow();
        lock (_lock)
        {
            if (!_calls.TryGetValue(list.Node.Name, out var last))
            {
                // The agent has this from an earlier leader, or from its own start.
                last = new Call(list.ReportedVersion, DateTimeOffset.MinValue) { IsAccepted = true };
                _calls[list.Node.Name] = last;
            }

            // Two calls at once could arrive in the wrong order.
            if (last.IsRunning || TimeUntilDue(list, last, now) != TimeSpan.Zero)
            {
                return null;
            }

            var call = new Call(list.Version, now) { Failure = last.Failure };
            _calls[list.Node.Name] = call;
            return call;
        }
    }

    /// <summary>Returns null if the agent has its list.</summary>
    private TimeSpan? TimeUntilDue(NodeList<TList> list, Call last, DateTimeOffset now)
    {
        if (last.Version != list.Version)
        {
            return TimeSpan.Zero;
        }

        // A report from before the last call proves nothing.
        var isLost = list.ReportedVersion != list.Version && reports.Of(list.Node.Name)?.AskedAt >= last.At;
        if (last.IsAccepted && !isLost)
        {
            return null;
        }

        var retryAt = last.At + retryInterval;
        return retryAt > now ? retryAt - now : TimeSpan.Zero;
    }

    private async ValueTask CallAsync(NodeList<TList> list, Call call, CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            // A newer call has replaced this one while it was queued.
            if (_calls.GetValueOrDefault(list.Node.Name) != call)
            {
                return;
            }

            call.IsRunning = true;
        }

        try
        {
            var agent = addressOf(list.Node) ?? throw new AgentUnreachableException("the node has no address");
            await send(agent, list.Content, cancellationToken);
            Complete(call, failure: null);
        }
        catch (AgentUnreachableException failure)
        {
            Complete(call, failure);
            Failed?.Invoke(list.Node.Name, failure.Message);
        }
        finally
        {
            lock (_lock)
            {
                call.IsRunning = false;
            }
        }
    }

    private void Complete(Call call, AgentUnreachableException? failure)
    {
        lock (_lock)
        {
            call.IsAccepted = failure is null;
            call.Failure = failure;
        }
    }

    private sealed class Call(ulong version, DateTimeOffset at)
    {
        public ulong Version => version;

        public DateTimeOffset At => at;

        public bool IsRunning { get; set; }

        public bool IsAccepted { get; set; }

        public AgentUnreachableException? Failure { get; set; }
    }
}
