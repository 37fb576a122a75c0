using System.Diagnostics;

namespace Peili.NodeAgent.Tests.Support;

/// <summary>Measures the longest time for which this process did not run its timers, as on an overloaded machine.</summary>
internal sealed class PauseMeter : IDisposable
{
    private static readonly TimeSpan s_period = TimeSpan.FromMilliseconds(20);

    private readonly Lock _lock = new();
    private readonly Timer _timer;
    private long _tickedAt = Stopwatch.GetTimestamp();
    private TimeSpan _longest;

    public PauseMeter() => _timer = new Timer(_ => Measure(), null, s_period, s_period);

    /// <summary>Returns the longest pause so far, including one that has only just ended.</summary>
    public TimeSpan Measure()
    {
        lock (_lock)
        {
            var pause = Stopwatch.GetElapsedTime(_tickedAt);
            (_longest, _tickedAt) = (pause > _longest ? pause : _longest, Stopwatch.GetTimestamp());
            return _longest;
        }
    }

    public void Dispose() => _timer.Dispose();
}
