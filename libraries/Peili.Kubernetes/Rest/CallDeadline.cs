namespace Peili.Kubernetes.Rest;

/// <summary>
/// The time that the server has for a call, all attempts together. It stands still while a credential is fetched: a plugin may have to ask a person, and has a deadline of its own.
/// </summary>
internal sealed class CallDeadline : IDisposable
{
    private readonly TimeProvider _time;
    private readonly CancellationTokenSource _limit;
    private readonly CancellationTokenSource _either;
    private TimeSpan _left;
    private long _since;

    /// <param name="limit">The server's time.</param>
    /// <param name="time">Its clock.</param>
    /// <param name="cancellationToken">The caller gives up.</param>
    public CallDeadline(TimeSpan limit, TimeProvider time, CancellationToken cancellationToken)
    {
        (_time, _left, _since) = (time, limit, time.GetTimestamp());
        _limit = new CancellationTokenSource(limit, time);
        _either = CancellationTokenSource.CreateLinkedTokenSource(_limit.Token, cancellationToken);
    }

    /// <summary>Fires when the time is up, and when the caller gives up.</summary>
    public CancellationToken Token => _either.Token;

    /// <summary>Gives the server this much time from now on.</summary>
    public void Restart(TimeSpan limit)
    {
        (_left, _since) = (limit, _time.GetTimestamp());
        _limit.CancelAfter(limit);
    }

    /// <summary>Lets no time pass.</summary>
    public void Pause()
    {
        _left -= _time.GetElapsedTime(_since);
        _limit.CancelAfter(Timeout.InfiniteTimeSpan);
    }

    /// <summary>Continues with the time that was left, plus an extension.</summary>
    public void Resume(TimeSpan extension = default) => Restart(extension + (_left > TimeSpan.Zero ? _left : TimeSpan.Zero));

    /// <inheritdoc/>
    public void Dispose()
    {
        _either.Dispose();
        _limit.Dispose();
    }
}
