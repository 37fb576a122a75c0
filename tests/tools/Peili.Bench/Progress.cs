using System.Diagnostics;
using Peili.Reporting;

namespace Peili.Bench;

/// <summary>Shows how far a long step has come, at most every ten seconds.</summary>
internal sealed class Progress(Screen screen)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pause = TimeSpan.FromSeconds(1);

    /// <summary>A wait ends with an error if its state stays the same for so long.</summary>
    private static readonly TimeSpan s_maxStandstill = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private long _shownAt = Stopwatch.GetTimestamp();

    public void Show(string state)
    {
        lock (_lock)
        {
            if (Stopwatch.GetElapsedTime(_shownAt) >= s_interval)
            {
                _shownAt = Stopwatch.GetTimestamp();
                screen.Step($"  {state}");
            }
        }
    }

    /// <summary>Runs an action for each item, some at a time, and shows how many are done.</summary>
    public Task ForEachAsync<T>(
        IReadOnlyCollection<T> items, string noun, int maxAtOnce, Func<T, Task> action, CancellationToken cancellationToken)
    {
        var done = 0;
        var options = new ParallelOptions { MaxDegreeOfParallelism = maxAtOnce, CancellationToken = cancellationToken };
        return Parallel.ForEachAsync(items, options, async (item, _) =>
        {
            await action(item);
            Show($"{Interlocked.Increment(ref done)} of {items.Count} {noun}");
        });
    }

    /// <summary>Waits for as long as the state keeps changing.</summary>
    /// <param name="describeWait">Returns the current state; null when the wait is over.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="TimeoutException">The state has not changed for five minutes.</exception>
    public async Task WaitAsync(Func<Task<string?>> describeWait, CancellationToken cancellationToken)
    {
        var previous = "";
        var changedAt = Stopwatch.GetTimestamp();
        while (await describeWait() is { } state)
        {
            if (state != previous)
            {
                previous = state;
                changedAt = Stopwatch.GetTimestamp();
            }

            if (Stopwatch.GetElapsedTime(changedAt) >= s_maxStandstill)
            {
                throw new TimeoutException($"no progress for {s_maxStandstill.TotalMinutes} minutes: {state}");
            }

            Show(state);
            await Task.Delay(s_pause, cancellationToken);
        }
    }
}
