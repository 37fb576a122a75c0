namespace Peili.NodeAgent.Mirror.PullApi;

/// <summary>Tells whether requests are running, or have only paused. Thread-safe.</summary>
internal sealed class RequestActivity(TimeProvider time)
{
    /// <summary>The longest pause between two requests of a pull, as when containerd commits a layer on a busy disk.</summary>
    private static readonly TimeSpan s_maxPause = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(50);

    private readonly Lock _lock = new();
    private int _running;
    private long? _endedAt;

    private bool IsIdle
    {
        get
        {
            lock (_lock)
            {
                return _running == 0 && (_endedAt is not { } endedAt || time.GetElapsedTime(endedAt) >= s_maxPause);
            }
        }
    }

    public void Begin()
    {
        lock (_lock)
        {
            _running++;
        }
    }

    public void End()
    {
        lock (_lock)
        {
            _running--;
            _endedAt = time.GetTimestamp();
        }
    }

    /// <summary>Returns when there is no activity, or when the time is up.</summary>
    public async Task WaitUntilIdleAsync(TimeSpan timeout, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        while (!IsIdle && time.GetElapsedTime(start) < timeout)
        {
            await Task.Delay(s_pollInterval, time, cancellationToken);
        }
    }
}
