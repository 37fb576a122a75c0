using Peili.Hosting;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Mirror.Names.Resolving;

/// <summary>
/// Follows the pulls that go to the registry without waiting for a probe. One that goes on gets its grant. One that does not is probed,
/// so that the status and kubelet's retry have the reason. A registry that is not known yet is asked once its content has arrived.
/// </summary>
internal sealed class DeferredRequests(
    RegistryHealth health, KnownRegistries known, GrantWriter writer, GrantStore store, TimeProvider time, FailureTable failures)
    : IDisposable
{
    /// <summary>Beyond this number a pull is skipped, and the next one with its credentials counts.</summary>
    private const int MaxPending = 128;

    /// <summary>The number of simultaneous pulls above which their probes are postponed.</summary>
    private const int BurstSize = 8;

    /// <summary>A pull that succeeds downloads a manifest in this time. kubelet retries a failed one after ten seconds.</summary>
    private static readonly TimeSpan s_downloadTime = TimeSpan.FromSeconds(3);

    /// <summary>Well within the time for which the agent holds a pull's credentials.</summary>
    private static readonly TimeSpan s_maxPostponement = TimeSpan.FromSeconds(45);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);

    private readonly CancellationTokenSource _stopping = new();
    private int _pending;

    public void Add(Resolution resolution)
    {
        if (Volatile.Read(ref _pending) < MaxPending)
        {
            FollowAsync(resolution, _stopping.Token).Detach("deferred requests");
        }
    }

    public void Dispose() => _stopping.Cancel();

    private async Task FollowAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        var request = resolution.Request;
        var item = $"{request.Repository} (Deferred)";
        Interlocked.Increment(ref _pending);
        try
        {
            await WaitForTurnAsync(resolution, cancellationToken);
            if (resolution.Download.IsCompleted)
            {
                writer.OnSuccess(request);
            }
            else if (known.Contains(request.Registry) && await health.AskAsync(request, () => { }) is { } answer)
            {
                writer.OnAnswer(request, answer);
            }

            failures.Clear(GrantKeeper.JobName, item);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            failures.RecordOnce(GrantKeeper.JobName, item, exception);
        }
        finally
        {
            Interlocked.Decrement(ref _pending);
        }
    }

    /// <summary>
    /// Each probe is one more pull for containerd. In a burst it waits for its image, whose other holders often have the grant by then.
    /// </summary>
    private async Task WaitForTurnAsync(Resolution resolution, CancellationToken cancellationToken)
    {
        var startedAt = time.GetTimestamp();
        while (time.GetElapsedTime(startedAt) < s_maxPostponement)
        {
            await Task.Delay(s_pollInterval, time, cancellationToken);
            var isDue = resolution.Download.IsCompleted || time.GetElapsedTime(startedAt) >= s_downloadTime;
            var hasRoom = Volatile.Read(ref _pending) <= BurstSize || store.Holds(resolution.Content.QualifiedRepository);
            if (isDue && hasRoom && known.Contains(resolution.Content.Registry!))
            {
                return;
            }
        }
    }
}
