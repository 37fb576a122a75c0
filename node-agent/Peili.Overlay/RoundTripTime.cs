using System.Runtime.InteropServices;

namespace Peili.Overlay;

/// <summary>An estimate of a round-trip time, as TCP computes it (RFC 6298). The default value has no sample yet.</summary>
/// <remarks>The lower of two consecutive samples counts, so that one stall of a process does not pass for a slow network.</remarks>
[StructLayout(LayoutKind.Auto)]
public readonly record struct RoundTripTime
{
    /// <summary>A longer sample comes from a process that stalled, not from a network.</summary>
    private static readonly TimeSpan s_maxSample = TimeSpan.FromSeconds(1);

    private readonly int _smoothedTicks;
    private readonly int _variationTicks;
    private readonly int _lastTicks;

    private RoundTripTime(int smoothedTicks, int variationTicks, int lastTicks) =>
        (_smoothedTicks, _variationTicks, _lastTicks) = (smoothedTicks, variationTicks, lastTicks);

    /// <summary>True after two samples.</summary>
    public bool IsMeasured => _smoothedTicks > 0;

    /// <summary>The moving average.</summary>
    public TimeSpan Smoothed => TimeSpan.FromTicks(_smoothedTicks);

    /// <summary>The time after which a response is overdue. A steady link gets a quarter more than its average.</summary>
    public TimeSpan Timeout => TimeSpan.FromTicks(_smoothedTicks + Math.Max(4L * _variationTicks, _smoothedTicks / 4));

    /// <summary>Returns the estimate after one more sample.</summary>
    /// <param name="sample">The time from a request to its response.</param>
    public RoundTripTime Add(TimeSpan sample)
    {
        var last = (int)Math.Clamp(sample.Ticks, 1, s_maxSample.Ticks);
        var ticks = Math.Min(last, _lastTicks);
        var error = ticks - _smoothedTicks;
        return IsMeasured
            ? new RoundTripTime(_smoothedTicks + (error / 8), _variationTicks + ((Math.Abs(error) - _variationTicks) / 4), last)
            : new RoundTripTime(ticks, ticks / 2, last);
    }
}
