using Peili.AgentApi;

namespace Peili.Operator.Cluster.Agents;

/// <summary>
/// The poller's queries that are under way: one for each agent at most. Agents that have failed before have places of their own, so that
/// those which answer never queue behind them. For one caller at a time.
/// </summary>
/// <param name="ask">Asks one agent.</param>
/// <param name="cancellationToken">Ends all queries.</param>
internal sealed class AgentQueries(Func<AgentEndpoint, CancellationToken, Task> ask, CancellationToken cancellationToken) : IAsyncDisposable
{
    public const int MaxAtOnce = 32;

    private readonly CancellationTokenSource _ending = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
    private readonly SemaphoreSlim _places = new(MaxAtOnce);
    private readonly SemaphoreSlim _placesOfDoubtful = new(MaxAtOnce);
    private readonly Dictionary<string, Task> _running = new(StringComparer.Ordinal);

    /// <summary>Begins to ask the agents that have no query yet. The task does not wait for the doubtful ones.</summary>
    public Task Begin(IEnumerable<AgentEndpoint> agents, Func<AgentEndpoint, bool> isDoubtful)
    {
        List<Task> prompt = [];
        foreach (var agent in agents.Where(agent => !_running.ContainsKey(agent.Node)))
        {
            var places = isDoubtful(agent) ? _placesOfDoubtful : _places;
            _running[agent.Node] = Task.Run(() => AskAsync(agent, places), CancellationToken.None);
            if (places == _places)
            {
                prompt.Add(_running[agent.Node]);
            }
        }

        return Task.WhenAll(prompt);
    }

    /// <summary>Forgets the queries that have ended, and throws what one of them has thrown.</summary>
    public async Task CollectAsync()
    {
        foreach (var (node, query) in _running.Where(entry => entry.Value.IsCompleted).ToList())
        {
            _running.Remove(node);
            await query;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await Task.WhenAll(_running.Values).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _ending.Dispose();
        _places.Dispose();
        _placesOfDoubtful.Dispose();
    }

    private async Task AskAsync(AgentEndpoint agent, SemaphoreSlim places)
    {
        await places.WaitAsync(_ending.Token);
        try
        {
            await ask(agent, _ending.Token);
        }
        finally
        {
            places.Release();
        }
    }
}
