using System.Diagnostics;
using System.Net.Sockets;

namespace Peili.LocalCluster;

/// <summary>
/// Checks a condition until it holds. Pauses grow with the wait, because checks take processor time from what is awaited.
/// </summary>
/// <param name="timeout">When to give up.</param>
/// <param name="maxPause">The longest pause between two checks.</param>
public sealed class Poll(TimeSpan timeout, TimeSpan maxPause)
{
    private static readonly TimeSpan s_minPause = TimeSpan.FromMilliseconds(10);

    /// <summary>Returns false if the condition did not hold in time. An exception of the condition ends the wait.</summary>
    public async Task<bool> TryUntilAsync(Func<Task<bool>> condition, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            var waited = Stopwatch.GetElapsedTime(start);
            if (waited >= timeout)
            {
                return false;
            }

            var pause = Math.Max(waited.Ticks / 4, s_minPause.Ticks);
            await Task.Delay(TimeSpan.FromTicks(Math.Min(pause, maxPause.Ticks)), cancellationToken);
        }

        return true;
    }

    /// <exception cref="TimeoutException">The condition did not hold in time. The message has the description.</exception>
    public async Task UntilAsync(Func<Task<bool>> condition, Func<string> describe, CancellationToken cancellationToken)
    {
        if (!await TryUntilAsync(condition, cancellationToken))
        {
            throw new TimeoutException($"not within {timeout}: {describe()}");
        }
    }

    /// <exception cref="TimeoutException">The condition did not hold in time. The message has the description.</exception>
    public Task UntilAsync(Func<bool> condition, Func<string> describe, CancellationToken cancellationToken) =>
        UntilAsync(() => Task.FromResult(condition()), describe, cancellationToken);

    /// <summary>Waits until a program that was just started is ready. A connection that fails or times out counts as "not yet".</summary>
    /// <exception cref="InvalidOperationException">The program has exited, or was not ready in time.</exception>
    public async Task UntilReadyAsync(
        Func<Task<bool>> isReady, Func<bool> hasExited, Func<string> describeFailure, CancellationToken cancellationToken)
    {
        Exception? failure = null;
        var ready = false;
        await TryUntilAsync(CheckAsync, cancellationToken);
        if (!ready)
        {
            throw new InvalidOperationException(describeFailure(), failure);
        }

        async Task<bool> CheckAsync()
        {
            try
            {
                ready = await isReady();
            }
            catch (Exception exception) when (exception is HttpRequestException or SocketException or { InnerException: TimeoutException })
            {
                failure = exception;
            }

            return ready || hasExited();
        }
    }
}
