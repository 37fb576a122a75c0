using Peili.Hosting;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Transfers;

/// <summary>
/// Bounds every wait of one transfer with a single timer. That costs a few field writes a block, where a timer for each wait would cost an
/// allocation and a lock.
/// </summary>
internal sealed class StallWatch : IDisposable
{
    private readonly TimeProvider _time;
    private readonly ITimer _timer;

    // Neither linked nor timed, so nothing is lost when the last one is left to the garbage collector; disposing it would race with the timer.
    private CancellationTokenSource _cut = new();
    private long _deadline = long.MaxValue;
    private long _askAt = long.MaxValue;
    private Func<ValueTask<bool>>? _keepWaiting;

    public StallWatch(TimeProvider time)
    {
        _time = time;
        _timer = time.CreateTimer(static state => ((StallWatch)state!).Check(), this, TransferTiming.Tick, TransferTiming.Tick);
    }

    /// <summary>Begins a wait, and returns the token that ends it.</summary>
    /// <param name="limit">The timeout.</param>
    /// <param name="keepWaiting">Called each heartbeat of the wait. It ends the wait by returning false.</param>
    public CancellationToken Begin(TimeSpan limit, Func<ValueTask<bool>>? keepWaiting = null)
    {
        if (_cut.IsCancellationRequested)
        {
            _cut = new CancellationTokenSource();
        }

        var now = _time.GetTimestamp();
        _keepWaiting = keepWaiting;
        Volatile.Write(ref _askAt, keepWaiting is null ? long.MaxValue : now + TicksOf(TransferTiming.Heartbeat));
        Volatile.Write(ref _deadline, now + TicksOf(limit));
        return _cut.Token;
    }

    /// <summary>The wait is over.</summary>
    public void End()
    {
        Volatile.Write(ref _askAt, long.MaxValue);
        Volatile.Write(ref _deadline, long.MaxValue);
    }

    /// <summary>Ends the wait now, whatever it is for.</summary>
    public void Cut() => _cut.Cancel();

    public void Dispose() => _timer.Dispose();

    private long TicksOf(TimeSpan duration) => (long)(duration.TotalSeconds * _time.TimestampFrequency);

    private void Check()
    {
        var deadline = Volatile.Read(ref _deadline);
        var askAt = Volatile.Read(ref _askAt);
        var now = _time.GetTimestamp();
        if (now > deadline)
        {
            Cut(deadline);
        }
        else if (now > askAt && _keepWaiting is { } keepWaiting && Interlocked.CompareExchange(ref _askAt, long.MaxValue, askAt) == askAt)
        {
            AskAsync(keepWaiting, deadline).Detach("stall watch");
        }
    }

    private async Task AskAsync(Func<ValueTask<bool>> keepWaiting, long deadline)
    {
        if (!await keepWaiting())
        {
            Cut(deadline);
        }
        else if (Volatile.Read(ref _deadline) == deadline)
        {
            Volatile.Write(ref _askAt, _time.GetTimestamp() + TicksOf(TransferTiming.Heartbeat));
        }
    }

    /// <summary>Ends the wait, unless it is over and perhaps another one has begun.</summary>
    private void Cut(long deadline)
    {
        if (Interlocked.CompareExchange(ref _deadline, long.MaxValue, deadline) == deadline)
        {
            _cut.Cancel();
        }
    }
}
