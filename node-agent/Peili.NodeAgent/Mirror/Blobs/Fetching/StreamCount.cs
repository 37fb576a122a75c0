using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>Decides how many streams fetch one blob, without I/O: the number doubles as long as that adds speed.</summary>
/// <param name="rate">Bytes a second that one stream gave.</param>
internal sealed class StreamCount(double rate)
{
    /// <summary>Enough for a link of 25 Gbit/s in a cloud that limits each flow to 5.</summary>
    public const int Max = 8;

    /// <summary>Rates vary by less than this factor anyway.</summary>
    private const double MinGain = 1.2;

    /// <summary>Rebalancing intervals that new streams get to reach their rate, and that the rate is then measured for.</summary>
    private const int WarmUpIntervals = 3;
    private const int SampleIntervals = 7;

    /// <summary>Intervals until more streams are tried again, and the same while a known holder has no stream.</summary>
    private const int RetryIntervals = 100;
    private const int UnusedRetryIntervals = 20;

    private double _rate = rate;
    private bool _isSettled;
    private TimeSpan _changedAt;
    private (TimeSpan At, long Bytes)? _sample;

    public int Value { get; private set; } = 2;

    /// <summary>Records the progress of all streams. Returns true if a sample has ended, after which the value may differ.</summary>
    /// <param name="elapsed">The time since the streams began.</param>
    /// <param name="bytes">The bytes that they have received.</param>
    /// <param name="isStarting">True while a stream has not finished a chunk, as during its handshake.</param>
    /// <param name="hasUnusedHolder">True if a known holder has no stream.</param>
    public bool Measure(TimeSpan elapsed, long bytes, bool isStarting, bool hasUnusedHolder)
    {
        if (_sample is not { } sample)
        {
            var warmUp = (WarmUpIntervals * TransferTiming.RebalanceInterval) + (isStarting ? TransferTiming.Heartbeat : default);
            _sample = elapsed - _changedAt >= warmUp ? (elapsed, bytes) : null;
            return false;
        }

        var retryIntervals = hasUnusedHolder ? UnusedRetryIntervals : RetryIntervals;
        var intervals = _isSettled ? retryIntervals : SampleIntervals;
        if (elapsed - sample.At < intervals * TransferTiming.RebalanceInterval)
        {
            return false;
        }

        var measured = (bytes - sample.Bytes) / (elapsed - sample.At).TotalSeconds;
        var wasStepInVain = !_isSettled && measured < MinGain * _rate;
        _isSettled = wasStepInVain || Value == Max;
        Value = wasStepInVain ? Value / 2 : Math.Min(2 * Value, Max);
        _rate = measured;
        _changedAt = elapsed;
        _sample = null;
        return true;
    }
}
