namespace Peili.NodeAgent.Common;

/// <summary>
/// Measures for how long this process wants to run and cannot, by the lateness of a timer. A CPU limit, a small share of a full node and
/// page faults all show there. The timer runs only while somebody watches, and a moment longer. Thread-safe.
/// </summary>
internal sealed class OwnDelay : IDisposable
{
    /// <summary>Well below the 100 ms in which the kernel enforces a CPU limit.</summary>
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(20);

    /// <summary>The requests of a pull have gaps, in which containerd may already be waiting for a connection.</summary>
    private static readonly TimeSpan s_linger = TimeSpan.FromMilliseconds(300);

    private readonly Lock _lock = new();
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private int _watchers;
    private long _watchedAt;

    /// <summary>Null while the timer rests.</summary>
    private long? _stepBeganAt;
    private TimeSpan _lost;
    private TimeSpan _arrears;

    public OwnDelay(TimeProvider time)
    {
        _time = time;
        using (ExecutionContext.SuppressFlow())
        {
            _timer = time.CreateTimer(_ => EndStep(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }

    /// <summary>The time lost, less the time in which the process ran. It grows only while the process runs at under half speed.</summary>
    public TimeSpan Arrears
    {
        get
        {
            lock (_lock)
            {
                return _arrears + Lateness;
            }
        }
    }

    private TimeSpan Lost
    {
        get
        {
            lock (_lock)
            {
                return _lost + Lateness;
            }
        }
    }

    /// <summary>That of the current step. After a stall, other timers may run before this one.</summary>
    private TimeSpan Lateness => _stepBeganAt is { } beganAt ? AtLeastZero(_time.GetElapsedTime(beganAt) - s_step) : TimeSpan.Zero;

    /// <summary>Measures until the result is disposed.</summary>
    public Watch BeginWatch()
    {
        lock (_lock)
        {
            _watchers++;
            if (_stepBeganAt is null)
            {
                BeginStep();
            }

            return new Watch(this);
        }
    }

    /// <summary>Counts the <see cref="Arrears"/> from now on.</summary>
    public void Forgive()
    {
        lock (_lock)
        {
            _arrears = -Lateness;
        }
    }

    public void Dispose() => _timer.Dispose();

    private static TimeSpan AtLeastZero(TimeSpan duration) => duration > TimeSpan.Zero ? duration : TimeSpan.Zero;

    private void BeginStep()
    {
        _stepBeganAt = _time.GetTimestamp();
        _timer.Change(s_step, Timeout.InfiniteTimeSpan);
    }

    private void EndStep()
    {
        lock (_lock)
        {
            var lateness = Lateness;
            _lost += lateness;
            if (_watchers > 0 || _time.GetElapsedTime(_watchedAt) - lateness < s_linger)
            {
                _arrears = AtLeastZero(_arrears + lateness - s_step);
                BeginStep();
            }
            else
            {
                _arrears = TimeSpan.Zero;
                _stepBeganAt = null;
            }
        }
    }

    private void EndWatch()
    {
        lock (_lock)
        {
            _watchers--;
            _watchedAt = _time.GetTimestamp();
        }
    }

    /// <summary>The delay of one piece of work.</summary>
    internal sealed class Watch(OwnDelay delay) : IDisposable
    {
        private readonly long _beganAt = delay._time.GetTimestamp();
        private readonly TimeSpan _lostBefore = delay.Lost;

        /// <summary>The time lost since this watch began.</summary>
        public TimeSpan Lost => delay.Lost - _lostBefore;

        /// <summary>True if the process has lost more than half of the time since then.</summary>
        public bool IsMostlyLost => 2 * Lost > delay._time.GetElapsedTime(_beganAt);

        public void Dispose() => delay.EndWatch();
    }
}
