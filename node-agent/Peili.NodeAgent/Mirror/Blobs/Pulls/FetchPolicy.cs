using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// The decisions of a fetch, without I/O. Its goals, in order: the pull succeeds; nodes stay with an origin that is alive and waiting
/// for upstream, because they would wait there too; faulty peers cost at most 1.2 times plus 2 s. On a node that is short of CPU, all
/// timeouts grow by <see cref="PullState.Slowdown"/>.
/// </summary>
/// <remarks><c>isRelay</c> is true for a source that may still be downloading the blob itself.</remarks>
internal sealed class FetchPolicy(RelayOptions options)
{
    /// <summary>The share of a pull's budget after which a slow source is replaced.</summary>
    public const double SwitchShare = 0.35;

    /// <summary>Going around a node is worth it if the pull gets this many times faster.</summary>
    public const double MinGain = 2.5;

    /// <summary>Bytes a second. containerd writes a mebibyte at a time, so a lower rate cannot be measured within a second.</summary>
    public const double MinMeasurableRate = 1.5e6;

    /// <summary>An origin is too slow below this share of the rate that this node has measured.</summary>
    public const double MinOriginShare = 0.25;

    /// <summary>Bytes a second that a registry is assumed to give before this node has measured it.</summary>
    /// <remarks>Over links of 40 Mbit/s or less, a holder can therefore seem slow. A restart loses the measured rates.</remarks>
    private const double DefaultUpstreamRate = 8e6;

    /// <summary>Below this rate a background fetch asks to leave its parent for a holder. A link of 100 Mbit/s gives more.</summary>
    private const double MinBackgroundRelayRate = 8e6;

    /// <summary>A peer with this rate is never slow, whatever the registry gives.</summary>
    private const double MaxExpectedRate = 32e6;

    /// <summary>The share of its own time that a long pull may lose beyond the fixed delay. The rest of the fifth is a reserve.</summary>
    public const double DelayShare = 0.1;

    /// <summary>Even a poor link delivers this within a few seconds.</summary>
    private const long MinSuspectBytes = 4 * 1024 * 1024;

    /// <summary>A connection, its handshake and a request take three round trips. The fourth covers a lost packet.</summary>
    private const int RoundTripsPerRequest = 4;

    /// <summary>The time over which the origin's own child measures its rate. containerd writes in steps, so less would be noise.</summary>
    private static readonly TimeSpan s_originSample = TimeSpan.FromSeconds(3);

    /// <summary>In an outage, the time that a holder in another zone may lose before it is replaced.</summary>
    private static readonly TimeSpan s_sharedLinkPatience = TimeSpan.FromSeconds(10);

    /// <summary>A download that would end within this time is not worth a second origin.</summary>
    private static readonly TimeSpan s_minEscapeGain = TimeSpan.FromSeconds(10);

    /// <summary>Returns the timeout of a request's headers.</summary>
    /// <param name="timeout">The time that the peer itself may take.</param>
    /// <param name="roundTrip">The timeout of one round trip to it.</param>
    public static TimeSpan WithRoundTrips(TimeSpan timeout, TimeSpan roundTrip) => timeout + (RoundTripsPerRequest * roundTrip);

    /// <summary>Returns the silence after which the next holder is asked too. Both may send, which is costly between zones.</summary>
    public static TimeSpan HedgeDelay(TimeSpan roundTrip, bool isNextCostly, double slowdown) =>
        WithRoundTrips(isNextCostly ? TransferTiming.Heartbeat : TransferTiming.HedgeDelay, roundTrip) * slowdown;

    /// <summary>
    /// Returns the time over which a relay's rate is measured. The origin's own child decides first: if it goes upstream, all nodes
    /// below it gain without downloads of their own.
    /// </summary>
    /// <param name="depth">The number of nodes that the bytes come through.</param>
    public static TimeSpan OriginSampleTime(int depth) => s_originSample * (depth > 1 ? 3 : 1);

    /// <summary>Returns the time that upstream would have taken for one of this node's concurrent requests.</summary>
    public static TimeSpan EstimateRequestTime(in PullState pull) =>
        Max(pull.UpstreamLatency, TransferTiming.MinUpstreamLatency) / Math.Max(1, pull.Requests) / pull.Pulls;

    /// <summary>Returns the time that upstream would have taken for some bytes. Nodes that fetch a blob together would share it.</summary>
    public TimeSpan EstimateUpstreamTime(in PullState pull, long bytes, bool isRelay)
    {
        var rate = Math.Min(pull.UpstreamRate > 0 ? pull.UpstreamRate : DefaultUpstreamRate, MaxExpectedRate) / (isRelay ? 2 : 1);
        return TimeSpan.FromSeconds(bytes / Math.Max(rate, options.MinRate));
    }

    /// <summary>Returns the time that some bytes may take at a rollout's pace. Requests and downloads share this node's link.</summary>
    public TimeSpan EstimateTimeAtPace(in PullState pull, long bytes, double pace) =>
        TimeSpan.FromSeconds(bytes * Math.Max(1, pull.Requests + pull.Downloads) / Math.Max(pace / MinGain, options.MinRate));

    /// <summary>Returns the time that a peer may take to respond. Two hung peers fit into the pull's budget.</summary>
    public TimeSpan ResponseTimeout(in PullState pull, bool isRelay)
    {
        var usual = Min(0.4 * MaxDelay(pull, isRelay), OutageTimeout(pull));
        return pull.Upstream switch
        {
            UpstreamCondition.Down => OutageTimeout(pull),
            UpstreamCondition.Up => Max(Min(usual, Remaining(pull, 0.9, isRelay)), TransferTiming.Tick),
            _ => usual,
        };
    }

    /// <summary>Returns the time that a source may be silent while it has bytes to send.</summary>
    public TimeSpan SilenceTimeout(in PullState pull, bool isRelay)
    {
        if (pull.Upstream == UpstreamCondition.Up)
        {
            return Max(Remaining(pull, 0.7, isRelay) / 2, TransferTiming.Tick);
        }

        // A background fetch can return to a holder for minutes, so leaving one early risks nothing.
        return pull.IsBackground ? MaxDelay(pull, isRelay: false) : OutageTimeout(pull);
    }

    /// <summary>Returns true if a source that has lost some time against upstream should be replaced by another node.</summary>
    /// <remarks>In an outage, all holders in other zones may share one full link. Each switch wastes the bytes in flight on it.</remarks>
    public bool ShouldSwitch(in PullState pull, bool isRelay, TimeSpan lost, bool isInOtherZone) =>
        lost > (isInOtherZone && pull.Upstream == UpstreamCondition.Down ? s_sharedLinkPatience : TransferTiming.Tick)
        && Remaining(pull, SwitchShare, isRelay) < TimeSpan.Zero;

    /// <summary>Returns true if a slow source that no other node can replace should be left for upstream.</summary>
    public bool ShouldLeave(in PullState pull, bool isRelay) =>
        pull.Upstream == UpstreamCondition.Up && Remaining(pull, 0.6, isRelay) < TimeSpan.Zero;

    /// <summary>Returns the reason to end the search for a source; null to continue.</summary>
    /// <param name="pull">The pull.</param>
    /// <param name="isRelay">True if nodes that are still downloading the blob are asked too.</param>
    /// <param name="silence">The time since the search began, or since a node last showed that the blob is on its way.</param>
    public UpstreamReason? EndSearch(in PullState pull, bool isRelay, TimeSpan silence)
    {
        if (pull.Upstream == UpstreamCondition.Up && Remaining(pull, 0.9, isRelay) < TimeSpan.Zero)
        {
            return UpstreamReason.PeersTooSlow;
        }

        var maxSilence = pull.Upstream == UpstreamCondition.Down ? Stretch(TransferTiming.OutageSearch, pull) : MaxDelay(pull, isRelay);
        return silence > maxSilence ? UpstreamReason.PeerFailed : null;
    }

    /// <summary>Returns how long to wait next for another node's download; zero if the pull may not wait any more.</summary>
    public static TimeSpan NextWait(in PullState pull, TimeSpan maxSilence) =>
        pull.SinceProgress > maxSilence ? TimeSpan.Zero : TransferTiming.Heartbeat;

    /// <summary>Returns true if a pull that waits for a parent is slow enough, and long enough, to look for the cause.</summary>
    /// <param name="pull">The pull.</param>
    /// <param name="rate">Bytes a second that this node gets.</param>
    /// <param name="missing">The bytes that are still to come of its active blobs.</param>
    public bool IsWaitSuspect(in PullState pull, double rate, long missing) =>
        !pull.IsBackground && missing > MinSuspectBytes && EstimateUpstreamTime(pull, (long)rate, isRelay: true) < TimeSpan.FromSeconds(1);

    /// <summary>Returns true if a parent can be the reason for a slow pull.</summary>
    /// <param name="limit">What limits the parent itself.</param>
    /// <param name="hasBacklog">True if it is well ahead of this node.</param>
    /// <param name="rate">Bytes a second that this node gets.</param>
    /// <param name="pace">The highest known rate in the rollout. Only the head of a chain can hold that down.</param>
    public static bool MayBeBottleneck(RelayLimit limit, bool hasBacklog, double rate, double pace) =>
        limit is RelayLimit.Root or RelayLimit.None || ((hasBacklog || limit == RelayLimit.Backlog) && MinGain * rate < pace);

    /// <summary>Returns true if an origin is so slow that a second download from upstream is worth trying.</summary>
    /// <remarks>For a background fetch, the gateway takes the place of the origin, and the holders that of upstream.</remarks>
    /// <param name="pull">The pull.</param>
    /// <param name="rate">Bytes a second that this blob arrives at.</param>
    /// <param name="downloads">The blobs that this node is receiving, which may all share one uplink.</param>
    /// <param name="pullRate">Bytes a second that the whole pull gets. An origin may give its blobs turns on its uplink.</param>
    /// <param name="remaining">The bytes that are still to come.</param>
    public bool IsOriginTooSlow(in PullState pull, double rate, int downloads, double pullRate, long remaining)
    {
        if (remaining <= Math.Max(TransferLimits.MaxBuffered, rate * s_minEscapeGain.TotalSeconds))
        {
            return false;
        }

        if (pull.IsBackground)
        {
            return rate < MinBackgroundRelayRate;
        }

        var minRate = Math.Max(MinOriginShare * pull.UpstreamRate, options.MinOriginRate);
        return pull.Upstream == UpstreamCondition.Up && Math.Max(rate * downloads, pullRate) < minRate;
    }

    private static TimeSpan Min(TimeSpan left, TimeSpan right) => left < right ? left : right;

    private static TimeSpan Max(TimeSpan left, TimeSpan right) => left > right ? left : right;

    /// <summary>Extends a time for a busy node, but not beyond the time that containerd waits for headers.</summary>
    private static TimeSpan Stretch(TimeSpan time, in PullState pull) => Min(time * pull.Slowdown, TransferTiming.MaxHeaderDelay);

    /// <summary>Three timeouts fit into the search.</summary>
    private static TimeSpan OutageTimeout(in PullState pull) =>
        Min(TransferTiming.OutageTimeout * pull.Slowdown, TransferTiming.MaxHeaderDelay / 3);

    private TimeSpan MaxDelay(in PullState pull, bool isRelay) => Stretch(isRelay ? options.MaxRelayDelay : TransferTiming.MaxDelay, pull);

    /// <summary>Returns what is left of a share of the pull's budget.</summary>
    private TimeSpan Remaining(in PullState pull, double share, bool isRelay) =>
        (share * MaxDelay(pull, isRelay)) + (DelayShare * Max(pull.Elapsed - pull.Delay, TimeSpan.Zero)) - pull.Delay;
}
