using System.Diagnostics;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Install;

/// <summary>Shows the steps of <c>install</c> and <c>uninstall</c>, and waits for their effects.</summary>
/// <param name="progress">The terminal.</param>
/// <param name="timeout">The longest wait without a change.</param>
internal sealed class Steps(Progress progress, TimeSpan timeout)
{
    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(500);

    public Progress Progress => progress;

    public void Report(string line) => progress.WriteLine(line);

    /// <summary>Polls until nothing is pending. The API server may be away meanwhile.</summary>
    /// <param name="findPending">Describes what is still awaited; null for nothing.</param>
    /// <param name="cancellationToken">Cancels the wait.</param>
    /// <param name="onStalled">Called after each poll while the wait makes no progress.</param>
    /// <param name="findObstacle">Returns the obstacle that the last poll has found; null for none.</param>
    /// <exception cref="TimeoutException">No new description came within the timeout, or within the patience for an obstacle.</exception>
    public async Task WaitAsync(
        Func<CancellationToken, Task<string?>> findPending,
        CancellationToken cancellationToken,
        Action? onStalled = null,
        Func<Obstacle?>? findObstacle = null)
    {
        var seen = new HashSet<string>(StringComparer.Ordinal);
        var reported = new HashSet<string>(StringComparer.Ordinal);
        var lastChange = Stopwatch.GetTimestamp();
        var lastUnblocked = lastChange;
        while (true)
        {
            var start = Stopwatch.GetTimestamp();
            if (await PollAsync(findPending, cancellationToken) is not { } pending)
            {
                return;
            }

            if (seen.Add(pending))
            {
                progress.Say($"waiting for {pending}");
                lastChange = start;
                lastUnblocked = start;
            }
            else
            {
                // The line of progress is drawn only on a terminal.
                var stalled = Stopwatch.GetElapsedTime(lastChange);
                if (stalled > timeout / 10)
                {
                    if (reported.Add(pending))
                    {
                        Report($"still waiting for {pending}");
                    }

                    onStalled?.Invoke();
                }

                if (findObstacle?.Invoke() is not { } obstacle)
                {
                    lastUnblocked = start;
                }
                else if (stalled > timeout || Stopwatch.GetElapsedTime(lastUnblocked) > obstacle.Patience)
                {
                    throw new TimeoutException($"stopped waiting: {obstacle.Cause.TrimEnd('.')}");
                }

                if (stalled > timeout)
                {
                    throw new TimeoutException($"no progress for {timeout.TotalSeconds:0} s while waiting for {pending}");
                }
            }

            // Lists of a large cluster take long, and load its API server.
            await Task.Delay(s_minInterval + (Stopwatch.GetElapsedTime(start) * 2), cancellationToken);
        }
    }

    private static async Task<string?> PollAsync(Func<CancellationToken, Task<string?>> findPending, CancellationToken cancellationToken)
    {
        try
        {
            return await findPending(cancellationToken);
        }
        catch (ApiException exception) when (exception.IsTransient)
        {
            return $"the API server ({exception.StatusCode?.ToString() ?? "no answer"})";
        }
    }
}
