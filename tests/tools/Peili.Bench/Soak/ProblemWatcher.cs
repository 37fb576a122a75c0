using Peili.LocalCluster;
using Peili.Reporting;

namespace Peili.Bench.Soak;

/// <summary>Follows the problems in the agents' statuses, and prints each when it appears and when it clears.</summary>
internal sealed class ProblemWatcher(IReadOnlyList<ClusterNode> nodes, Screen screen)
{
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(2);

    /// <summary>An agent keeps the failure of work that nobody retries for five minutes.</summary>
    private static readonly Poll s_clearing = new(TimeSpan.FromMinutes(6), s_period);

    private readonly Dictionary<ClusterNode, string[]> _problems = nodes.ToDictionary(node => node, _ => Array.Empty<string>());

    /// <summary>The problems that have appeared.</summary>
    public int Seen { get; private set; }

    /// <summary>Those that have not cleared. An agent that does not answer counts as one.</summary>
    public int Remaining => _problems.Values.Sum(problems => problems.Length);

    public async Task RunAsync(Func<bool> isOver, CancellationToken cancellationToken)
    {
        while (!isOver())
        {
            await RefreshAsync(cancellationToken);
            await Task.Delay(s_period, cancellationToken);
        }
    }

    /// <summary>Waits until no problem remains, or until all should have cleared.</summary>
    public Task WaitUntilClearAsync(CancellationToken cancellationToken) => s_clearing.TryUntilAsync(
        async () =>
        {
            await RefreshAsync(cancellationToken);
            return Remaining == 0;
        },
        cancellationToken);

    private static async Task<string[]> ReadAsync(ClusterNode node, CancellationToken cancellationToken)
    {
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(s_period);
        try
        {
            var status = await node.Agent.ReadAsync("/status", deadline.Token);
            var problems = status.GetProperty("problems").EnumerateArray();
            return [.. problems.Select(problem => $"{problem.GetProperty("message")} {problem.GetProperty("evidence")}")];
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return ["the agent does not answer"];
        }
    }

    private async Task RefreshAsync(CancellationToken cancellationToken)
    {
        foreach (var node in nodes)
        {
            var current = await ReadAsync(node, cancellationToken);
            foreach (var problem in _problems[node].Except(current))
            {
                screen.Step($"  cleared on {node.Name}: {problem}");
            }

            foreach (var problem in current.Except(_problems[node]))
            {
                Seen++;
                screen.Step($"  problem on {node.Name}: {problem}");
            }

            _problems[node] = current;
        }
    }
}
