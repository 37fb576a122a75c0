namespace Peili.NodeAgent.Features.Placing;

/// <summary>The time of the next attempt. Each failure doubles the pause, up to <paramref name="max"/>.</summary>
internal sealed class Backoff(TimeSpan first, TimeSpan max)
{
    private TimeSpan? _pause;
    private long _since;

    public bool IsDue(TimeProvider time) => Remaining(time) <= TimeSpan.Zero;

    /// <summary>Returns the rest of the pause; zero or less if an attempt is due.</summary>
    public TimeSpan Remaining(TimeProvider time) => _pause - time.GetElapsedTime(_since) ?? TimeSpan.Zero;

    /// <summary>Begins the next pause.</summary>
    public void Pause(TimeProvider time)
    {
        var doubled = _pause * 2 ?? first;
        _pause = doubled < max ? doubled : max;
        _since = time.GetTimestamp();
    }

    /// <summary>Makes the next attempt due, and forgets the failures.</summary>
    public void Reset() => _pause = null;
}
