namespace Peili.NodeAgent.Mirror.Upstream.Probes;

/// <summary>The times at which the requests of one probe left for their host. Thread-safe.</summary>
internal sealed class ProbeAttempts(TimeProvider time)
{
    private readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _firstAt;
    private long _lastAt;

    /// <summary>Completes with the first request.</summary>
    public Task Started => _started.Task;

    public TimeSpan SinceFirst => time.GetElapsedTime(Volatile.Read(ref _firstAt));

    public TimeSpan SinceLast => time.GetElapsedTime(Volatile.Read(ref _lastAt));

    /// <summary>True if a request has left later than a login takes, so that the host must have responded to an earlier one.</summary>
    public bool IsRepeating => Started.IsCompleted && SinceFirst - SinceLast > ProbeTiming.Suspicion;

    /// <summary>Records that a request leaves now.</summary>
    public void Add()
    {
        var now = time.GetTimestamp();
        Volatile.Write(ref _lastAt, now);
        if (!Started.IsCompleted)
        {
            Volatile.Write(ref _firstAt, now);
            _started.TrySetResult();
        }
    }
}
