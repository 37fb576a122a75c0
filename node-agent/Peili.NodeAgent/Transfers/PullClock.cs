namespace Peili.NodeAgent.Transfers;

/// <summary>
/// How far the pull of one image is behind what it would be without this agent. Time in which its blobs wait for a byte counts; a byte from another node
/// pays back what upstream would have taken for it; while containerd gets others of its blobs from upstream, waiting costs nothing. Safe for use by many threads.
/// </summary>
internal sealed class PullClock(TimeProvider time)
{
    /// <summary>Seconds that a slow registry takes for a small blob, and for the three that a pull asks for in turn: index, manifest and config.</summary>
    private const double MostExcusedOnce = 1;
    private const double MostExcused = 3;

    private readonly Lock _lock = new();
    private double _excused;
    private int _waiting;
    private long _at = time.GetTimestamp();
    private TimeSpan _behind;
    private TimeSpan _sinceUpstream;
    private TimeSpan _stage;

    /// <summary>True if upstream has already failed to deliver a blob of this image. The pull then stays with its holders.</summary>
    public bool IsRetry { get; init; }

    /// <summary>Time that this pull has lost.</summary>
    public TimeSpan Behind
    {
        get
        {
            lock (_lock)
            {
                Settle();
                return _behind;
            }
        }
    }

    /// <summary>How much later than others this node gives up on a blob that nobody has a byte of yet.</summary>
    public TimeSpan Stage
    {
        get
        {
            lock (_lock)
            {
                return _stage;
            }
        }

        set
        {
            lock (_lock)
            {
                _stage = value > _stage ? value : _stage;
            }
        }
    }

    /// <summary>How long nobody has waited; zero while somebody does.</summary>
    public TimeSpan Idle
    {
        get
        {
            lock (_lock)
            {
                return _waiting > 0 ? TimeSpan.Zero : time.GetElapsedTime(_at);
            }
        }
    }

    /// <summary>A blob begins to wait for a byte.</summary>
    public void Begin()
    {
        lock (_lock)
        {
            Settle();
            _waiting++;
            _at = time.GetTimestamp();
        }
    }

    /// <summary>It waits no more.</summary>
    /// <param name="paid">What upstream would have taken for the bytes that came.</param>
    /// <returns>How far behind the pull is.</returns>
    public TimeSpan End(TimeSpan paid)
    {
        lock (_lock)
        {
            Settle();
            _waiting--;
            _at = time.GetTimestamp();
            PayBack(paid);
            return _behind;
        }
    }

    /// <summary>Bytes of the image came from upstream itself: what waited meanwhile lost nothing, for they share the way.</summary>
    /// <param name="meanwhile">The time in which they came.</param>
    public void SeeUpstream(TimeSpan meanwhile)
    {
        lock (_lock)
        {
            Settle();
            var free = _sinceUpstream < meanwhile ? _sinceUpstream : meanwhile;
            PayBack(free);
            _sinceUpstream = TimeSpan.Zero;
        }
    }

    /// <summary>A small blob came from the node that fetched it for all. Within limits, upstream would have made this node wait as long.</summary>
    /// <param name="waited">The time until that node had it.</param>
    public void Excuse(TimeSpan waited)
    {
        lock (_lock)
        {
            Settle();
            var seconds = Math.Min(Math.Min(waited.TotalSeconds, MostExcusedOnce), MostExcused - _excused);
            _excused += seconds;
            PayBack(TimeSpan.FromSeconds(seconds));
        }
    }

    private void PayBack(TimeSpan paid) => _behind = _behind > paid ? _behind - paid : TimeSpan.Zero;

    private void Settle()
    {
        if (_waiting > 0)
        {
            var now = time.GetTimestamp();
            var waited = time.GetElapsedTime(_at, now);
            _behind += waited;
            _sinceUpstream += waited;
            _at = now;
        }
    }
}
