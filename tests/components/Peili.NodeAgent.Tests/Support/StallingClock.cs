using Microsoft.Extensions.Time.Testing;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>The clock of a process that gets only the CPU time that a test gives it.</summary>
internal sealed class StallingClock : TimeProvider
{
    private readonly FakeTimeProvider _running = new();
    private long _stalledTicks;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _running.GetTimestamp() + Interlocked.Read(ref _stalledTicks);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        _running.CreateTimer(callback, state, dueTime, period);

    /// <summary>Lets time pass in which timers run on time.</summary>
    public void Run(TimeSpan duration)
    {
        for (var passed = TimeSpan.Zero; passed < duration; passed += TimeSpan.FromMilliseconds(1))
        {
            _running.Advance(TimeSpan.FromMilliseconds(1));
        }
    }

    /// <summary>Lets time pass in which no timer runs.</summary>
    public void Stall(TimeSpan duration) => Interlocked.Add(ref _stalledTicks, duration.Ticks);
}
