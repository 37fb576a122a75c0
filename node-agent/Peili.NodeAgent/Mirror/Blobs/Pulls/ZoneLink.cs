using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// Decides whether the link to other zones is slower than upstream, without I/O. All pulls and all nodes of a zone share that link, and
/// each blob may cross it to another node. So the time lost there is summed over all pulls, and passed on with the blobs. Thread-safe.
/// </summary>
internal sealed class ZoneLink(TimeProvider time)
{
    /// <summary>How long a slow link is avoided before it is tried again.</summary>
    private static readonly TimeSpan s_slowPeriod = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private long _countedUntil;
    private (TimeSpan Value, long At) _delay;

    /// <summary>The time lost against upstream. It shrinks by the share of time that a long pull may lose.</summary>
    public TimeSpan Delay
    {
        get
        {
            lock (_lock)
            {
                return TimeSpan.FromTicks(Math.Max(0, (_delay.Value - (FetchPolicy.DelayShare * time.GetElapsedTime(_delay.At))).Ticks));
            }
        }
    }

    public bool IsSlow => Delay > Threshold;

    private static TimeSpan Threshold => FetchPolicy.SwitchShare * TransferTiming.MaxDelay;

    /// <summary>From here the delay takes <see cref="s_slowPeriod"/> to fall to the threshold.</summary>
    private static TimeSpan Ceiling => Threshold + (FetchPolicy.DelayShare * s_slowPeriod);

    /// <summary>Records a wait for another zone that ends now. Waits that overlap count once.</summary>
    /// <param name="since">The timestamp at which it began.</param>
    /// <param name="credit">The time that upstream would have taken for what arrived.</param>
    public void Add(long since, TimeSpan credit)
    {
        lock (_lock)
        {
            var before = Delay;
            var from = Math.Max(_countedUntil, since);
            _countedUntil = time.GetTimestamp();
            var after = before + time.GetElapsedTime(from, _countedUntil) - credit;
            var hasBecomeSlow = before <= Threshold && after > Threshold;
            _delay = (hasBecomeSlow || after > Ceiling ? Ceiling : after, _countedUntil);
        }
    }

    /// <summary>Takes over the delay that a node of this zone reports, if it is higher.</summary>
    public void Adopt(TimeSpan delay)
    {
        lock (_lock)
        {
            if (delay > Delay)
            {
                _delay = (delay < Ceiling ? delay : Ceiling, time.GetTimestamp());
            }
        }
    }
}
