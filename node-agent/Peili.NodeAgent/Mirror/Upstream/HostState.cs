using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>What this agent has learned about one host of a registry since its start. Thread-safe.</summary>
internal sealed class HostState(TimeProvider time)
{
    private const int MaxSuspensions = 64;

    /// <summary>A suspension also ends after this time, because the image of its retries may be gone.</summary>
    private static readonly TimeSpan s_maxSuspension = TimeSpan.FromHours(6);
    private static readonly TimeSpan s_timeoutLifetime = TimeSpan.FromHours(1);

    private readonly Lock _lock = new();
    private readonly List<Suspension> _suspensions = [];
    private (ProbeReason Reason, long At)? _probed;
    private (HostAnswer Answer, long At)? _timeout;
    private long _answeredAt = long.MinValue;
    private int _isBeingChecked;
    private int _passingErrors;
    private volatile bool _needsProbe;

    /// <summary>True from a pull that failed behind the agent's own answer, until containerd gets an answer from the host.</summary>
    public bool NeedsProbe
    {
        get => _needsProbe;
        set => _needsProbe = value;
    }

    /// <summary>The reason why containerd has had to probe the host for recent pulls; null if it has not.</summary>
    public ProbeReason? ProbedBecause
    {
        get => Read(() => _probed is var (reason, at) && time.GetElapsedTime(at) < s_maxSuspension ? reason : (ProbeReason?)null);
        set
        {
            lock (_lock)
            {
                _probed = value is { } reason ? (reason, time.GetTimestamp()) : null;
            }
        }
    }

    /// <summary>Its last timeout within an hour, so that only the first pull waits for a firewall that drops packets.</summary>
    public HostAnswer? RecentTimeout
    {
        get => Read(() => _timeout is var (answer, at) && time.GetElapsedTime(at) < s_timeoutLifetime ? answer : null);
        set
        {
            lock (_lock)
            {
                _timeout = value is null ? null : (value, time.GetTimestamp());
            }
        }
    }

    /// <summary>The timestamp of its last use.</summary>
    public long UsedAt { get; set; }

    public bool HasAnsweredSince(long timestamp) => Volatile.Read(ref _answeredAt) >= timestamp;

    public void RecordAnswer() => Volatile.Write(ref _answeredAt, time.GetTimestamp());

    /// <summary>Returns false if a check of its liveness is running already.</summary>
    public bool TryBeginCheck() => Interlocked.Exchange(ref _isBeingChecked, 1) == 0;

    public void EndCheck() => Volatile.Write(ref _isBeingChecked, 0);

    /// <summary>Counts a 429 or 5xx that containerd did not get. Returns their number since the agent's last good answer.</summary>
    public int CountPassingError() => Interlocked.Increment(ref _passingErrors);

    public void ResetPassingErrors() => Volatile.Write(ref _passingErrors, 0);

    /// <summary>Returns the suspension for all credentials, or else that for these; null if there is none.</summary>
    public Suspension? FindSuspension(Guid credentials) => Read(() =>
    {
        _suspensions.RemoveAll(suspension => time.GetElapsedTime(suspension.BeganAt) >= s_maxSuspension);
        return _suspensions.Find(suspension => suspension.Credentials is null)
            ?? _suspensions.Find(suspension => suspension.Credentials == credentials);
    });

    public void Suspend(Suspension suspension)
    {
        lock (_lock)
        {
            _suspensions.RemoveAll(other => other.Credentials == suspension.Credentials);
            if (_suspensions.Count >= MaxSuspensions)
            {
                _suspensions.RemoveAt(0);
            }

            _suspensions.Add(suspension);
            _probed = (suspension.Reason, suspension.BeganAt);
        }
    }

    public void Resume(Suspension suspension)
    {
        lock (_lock)
        {
            _suspensions.Remove(suspension);
            _probed = null;
        }
    }

    private T Read<T>(Func<T> read)
    {
        lock (_lock)
        {
            return read();
        }
    }
}
