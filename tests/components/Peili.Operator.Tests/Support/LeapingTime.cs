using System.Collections.Concurrent;

namespace Peili.Operator.Tests.Support;

/// <summary>The machine's time, which a test can put forward instead of sleeping, and stop so that nothing happens by waiting.</summary>
internal sealed class LeapingTime : TimeProvider
{
    private readonly ConcurrentDictionary<BoundedTimer, bool> _timers = new();
    private long _leapt;
    private long _advanced;
    private long _stoppedAt;

    /// <summary>Timers that are set for longer do not fire, so what happens has waited for none of them. Null lets all fire.</summary>
    /// <remarks>A timer that was held back runs on when the bound is lifted. Its owner does not set it again.</remarks>
    public TimeSpan? LongestTimer
    {
        get;
        set
        {
            field = value;
            ArmTimers();
        }
    }

    /// <summary>The time until the next timer fires; null if none runs.</summary>
    public TimeSpan? UntilNextTimer => _timers.Keys.Min(timer => timer.Remaining);

    /// <summary>Puts the date forward. Timers are not affected.</summary>
    public void Leap(TimeSpan span) => Interlocked.Add(ref _leapt, span.Ticks);

    /// <summary>Puts the date and the timers forward.</summary>
    public void Advance(TimeSpan span)
    {
        Leap(span);
        Interlocked.Add(ref _advanced, (long)(span.TotalSeconds * TimestampFrequency));
        ArmTimers();
    }

    /// <summary>Stops the date.</summary>
    public void Stop() => Interlocked.Exchange(ref _stoppedAt, base.GetUtcNow().Ticks);

    /// <summary>Lets it go on.</summary>
    public void Resume() => Interlocked.Exchange(ref _stoppedAt, 0);

    public override long GetTimestamp() => base.GetTimestamp() + Interlocked.Read(ref _advanced);

    public override DateTimeOffset GetUtcNow()
    {
        var stoppedAt = Interlocked.Read(ref _stoppedAt);
        var now = stoppedAt > 0 ? new DateTimeOffset(stoppedAt, TimeSpan.Zero) : base.GetUtcNow();
        return now.AddTicks(Interlocked.Read(ref _leapt));
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new BoundedTimer(this, () => callback(state));
        _timers[timer] = true;
        timer.Change(dueTime, period);
        return timer;
    }

    private void ArmTimers()
    {
        foreach (var timer in _timers.Keys)
        {
            timer.Arm();
        }
    }

    private sealed class BoundedTimer : ITimer
    {
        private readonly Lock _lock = new();
        private readonly LeapingTime _time;
        private readonly Action _callback;
        private readonly Timer _timer;
        private long _setAt;
        private TimeSpan _dueTime = Timeout.InfiniteTimeSpan;
        private TimeSpan _period;
        private bool _isHeld;

        public BoundedTimer(LeapingTime time, Action callback)
        {
            _time = time;
            _callback = callback;
            _timer = new Timer(_ => Fire());
        }

        public TimeSpan? Remaining
        {
            get
            {
                lock (_lock)
                {
                    return IsRunning ? TimeSpan.FromMilliseconds(RemainingMilliseconds) : null;
                }
            }
        }

        private bool IsRunning => _dueTime != Timeout.InfiniteTimeSpan && !_isHeld;

        private long RemainingMilliseconds => (long)Math.Ceiling(Math.Max(0, (_dueTime - _time.GetElapsedTime(_setAt)).TotalMilliseconds));

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_lock)
            {
                _setAt = _time.GetTimestamp();
                _dueTime = dueTime;
                _period = period;
                _isHeld = dueTime > _time.LongestTimer;
                return Arm();
            }
        }

        /// <summary>Sets the machine's timer to the remaining time, if the bound allows it.</summary>
        public bool Arm()
        {
            lock (_lock)
            {
                _isHeld &= _dueTime > _time.LongestTimer;
                return _timer.Change(IsRunning ? RemainingMilliseconds : Timeout.Infinite, Timeout.Infinite);
            }
        }

        public void Dispose()
        {
            _time._timers.TryRemove(this, out _);
            _timer.Dispose();
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire()
        {
            bool isDue;
            lock (_lock)
            {
                isDue = IsRunning && RemainingMilliseconds == 0;
                if (isDue)
                {
                    _setAt = _time.GetTimestamp();
                    _dueTime = _period > TimeSpan.Zero ? _period : Timeout.InfiniteTimeSpan;
                }

                Arm();
            }

            if (isDue)
            {
                _callback();
            }
        }
    }
}
