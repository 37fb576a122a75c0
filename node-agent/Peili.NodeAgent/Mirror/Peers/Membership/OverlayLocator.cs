using System.Diagnostics.Metrics;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>Finds holders in the overlay's directory.</summary>
internal sealed class OverlayLocator(
    IOverlayHost overlay,
    IRegistryHealth upstream,
    KnownRegistries known,
    AgentMeters meters,
    TimeProvider time,
    NamesWithoutRegistry? loaded = null) : IPeerLocator
{
    private static readonly KeyValuePair<string, object?>[] OutcomeLabels =
        [.. Enum.GetValues<LookupOutcome>().Select(outcome => new KeyValuePair<string, object?>("outcome", Labels.Of(outcome)))];

    private readonly Histogram<double> _seconds = meters.Overlay.CreateHistogram(
        "peili.overlay.lookup",
        "s",
        "Duration of lookups of the nodes that hold a digest, by outcome.",
        advice: new InstrumentAdvice<double> { HistogramBucketBoundaries = [0.0001, 0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.02, 0.05, 0.1] });

    public async ValueTask<HolderLookup> LocateAsync(ContentRequest request, bool isThorough, CancellationToken cancellationToken)
    {
        if (overlay.Node is not { } node || cancellationToken.IsCancellationRequested)
        {
            return HolderLookup.Inconclusive;
        }

        try
        {
            var start = time.GetTimestamp();
            var key = AnnouncedKeys.Of(request);
            var registry = request.Registry;
            var result = await PatientLookup.FindAsync(
                () => node.LookupAsync(key, isThorough || (registry is not null && upstream.Read(registry).IsDown), cancellationToken),
                () => registry is not null && !upstream.Read(registry, mayRefresh: loaded?.HasRepository(request) != true).IsUp
                    && known.Contains(registry),
                time,
                cancellationToken);
            _seconds.Record(time.GetElapsedTime(start).TotalSeconds, OutcomeLabels[(int)result.Outcome]);
            var isConclusive = result.Outcome == LookupOutcome.NotFound || result.IsFromSureTracker || result.IsExhaustive;
            return new HolderLookup([.. result.Candidates.Select(Peer.Of)], isConclusive) { HasFailedHolder = result.IsHolderLeftOut };
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            return HolderLookup.Inconclusive;
        }
    }

    public bool Avoid(Peer peer) => overlay.Node?.ReportFailure(peer.Name) == true;

    public RoundTripTime RoundTripOf(Peer peer) => overlay.Node?.GetRoundTrip(peer.Name) ?? default;

    public bool IsInOtherZone(Peer peer) => overlay.Node?.IsInOtherZone(peer.Name) == true;
}
