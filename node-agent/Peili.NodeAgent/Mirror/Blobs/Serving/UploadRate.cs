using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>Keeps what this node sends to others below a rate, all transfers together.</summary>
/// <param name="bytesPerSecond">The rate; null for none.</param>
/// <param name="time">The clock.</param>
internal sealed class UploadRate(long? bytesPerSecond, TimeProvider time)
{
    private readonly Lock _lock = new();
    private readonly long _start = time.GetTimestamp();
    private TimeSpan _paidUntil;

    /// <summary>Waits until these bytes may go out.</summary>
    public ValueTask WaitAsync(int bytes, CancellationToken cancellationToken)
    {
        if (bytesPerSecond is not { } rate)
        {
            return ValueTask.CompletedTask;
        }

        TimeSpan delay;
        lock (_lock)
        {
            var now = time.GetElapsedTime(_start);
            _paidUntil = (_paidUntil > now - TransferTiming.RetryDelay ? _paidUntil : now - TransferTiming.RetryDelay)
                + TimeSpan.FromSeconds((double)bytes / rate);
            delay = _paidUntil - now;
        }

        return delay <= TimeSpan.Zero ? ValueTask.CompletedTask
            : new ValueTask(Task.Delay(delay < TransferTiming.MaxDownload ? delay : TransferTiming.MaxDownload, time, cancellationToken));
    }
}
