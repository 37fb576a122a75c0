namespace Peili.Fetching.Tests.Simulation;

/// <summary>
/// A clock that jumps to the next timer as soon as nothing is left to run. With <see cref="SingleWorker"/>, an empty queue of the
/// thread pool proves that every task is waiting. That makes ordinary async code deterministic, however busy the machine is.
/// </summary>
internal sealed class VirtualClock : TimeProvider
{
    private static readonly DateTimeOffset s_epoch = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private readonly PriorityQueue<Action, (long At, long Order)> _events = new();
    private long _now = TimeSpan.TicksPerHour;
    private long _order;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _now;

    public override DateTimeOffset GetUtcNow() => s_epoch.AddTicks(_now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, () => callback(state));
        timer.Change(dueTime, period);
        return timer;
    }

    public void Schedule(TimeSpan delay, Action action) => _events.Enqueue(action, (_now + delay.Ticks, _order++));

    /// <summary>Waits to the tick. <see cref="Task.Delay(TimeSpan, TimeProvider)"/> rounds down to milliseconds.</summary>
    public Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken = default)
    {
        var elapsed = new TaskCompletionSource();
        Schedule(delay, elapsed.SetResult);
        return elapsed.Task.WaitAsync(cancellationToken);
    }

    /// <summary>Runs a script, and advances the time until it ends.</summary>
    /// <exception cref="TimeoutException">The script is still running after <paramref name="limit"/> of virtual time.</exception>
    public Task RunAsync(Func<Task> script, TimeSpan limit) => Task.Run(async () =>
    {
        var end = _now + limit.Ticks;
        var running = script();
        while (!running.IsCompleted)
        {
            if (ThreadPool.PendingWorkItemCount > 0)
            {
                await Task.Yield();
            }
            else if (_events.TryDequeue(out var action, out var due) && due.At <= end)
            {
                _now = due.At;
                action();
            }
            else
            {
                throw new TimeoutException($"The script did not end within {limit} of virtual time.");
            }
        }

        await running;
    });

    private sealed class VirtualTimer(VirtualClock clock, Action callback) : ITimer
    {
        /// <summary>Each change makes the events that were scheduled before it void.</summary>
        private long _version;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var version = ++_version;
            if (dueTime != Timeout.InfiniteTimeSpan)
            {
                clock.Schedule(dueTime, () => Fire(version, period));
            }

            return true;
        }

        public void Dispose() => _version++;

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        private void Fire(long version, TimeSpan period)
        {
            if (version != _version)
            {
                return;
            }

            if (period > TimeSpan.Zero)
            {
                Change(period, period);
            }

            callback();
        }
    }
}
