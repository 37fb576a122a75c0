using System.Collections.Concurrent;

namespace Peili.Operator.Tests.Support;

/// <summary>The machine's time, which can be put forward so that nobody has to wait for minutes, and stopped, so that nothing comes about by waiting. Timers run by the machine's.</summary>
internal sealed class LeapingTime : TimeProvider
{
    private readonly ConcurrentDictionary<BoundedTimer, bool> _held = new();
    private long _leapt;
    private long _stoppedAt;

    /// <summary>Timers that are set for longer do not fire: what comes all the same has waited for none of them, however busy the machine is. Null lets all fire.</summary>
    /// <remarks>A timer that was held back runs on when the bound is lifted. Its owner does not set it again.</remarks>
    public TimeSpan? LongestTimer
    {
        get;
        set
        {
            field = value;
            foreach (var timer in _held.Keys)
            {
                timer.Arm();
            }
        }
    }

    /// <summary>Puts it forward.</summary>
    public void Leap(TimeSpan span) => Interlocked.Add(ref _leapt, span.Ticks);

    /// <summary>Stops it.</summary>
    public void Stop() => Interlocked.Exchange(ref _stoppedAt, base.GetUtcNow().Ticks);

    /// <summary>Lets it go on.</summary>
    public void Resume() => Interlocked.Exchange(ref _stoppedAt, 0);

    public override DateTimeOffset GetUtcNow() =>
        (Interlocked.Read(ref _stoppedAt) is > 0 and var stopped ? new DateTimeOffset(stopped, TimeSpan.Zero) : base.GetUtcNow()).AddTicks(Interlocked.Read(ref _leapt));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new BoundedTimer(this, base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan));
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class BoundedTimer(LeapingTime time, ITimer timer) : ITimer
    {
        private readonly Lock _lock = new();
        private (long At, TimeSpan DueTime, TimeSpan Period) _setting;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (_lock)
            {
                _setting = (time.GetTimestamp(), dueTime, period);
                time._held[this] = true;
                return dueTime > time.LongestTimer ? timer.Change(Timeout.InfiniteTimeSpan, period)
                    : time._held.TryRemove(this, out _) && timer.Change(dueTime, period);
            }
        }

        /// <summary>Starts a timer that was held back with the rest of its time, if the bound allows it.</summary>
        public void Arm()
        {
            lock (_lock)
            {
                if (!(_setting.DueTime > time.LongestTimer) && time._held.TryRemove(this, out _))
                {
                    var rest = _setting.DueTime - time.GetElapsedTime(_setting.At);
                    timer.Change(rest > TimeSpan.Zero ? rest : TimeSpan.Zero, _setting.Period);
                }
            }
        }

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
