using System.Diagnostics.Metrics;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.NodeAgent.Status.Metrics;

/// <summary>How the overlay does, as this member sees it. Nothing is measured before the overlay has started.</summary>
internal static class OverlayMetrics
{
    private static readonly Measurement<long>[] Nothing = [];

    public static void Add(Meter meter, ClusterOverlay overlay)
    {
        meter.CreateObservableGauge("peili.overlay.members", () => Count(overlay, Members), "{member}", "Members in the view of this node, including itself, by state.");
        meter.CreateObservableGauge("peili.overlay.members.trouble", () => Count(overlay, Trouble), "{member}", "Live members that are unreachable for datagrams, or avoided after a failed request.");
        meter.CreateObservableGauge("peili.overlay.name.taken", () => overlay.Node?.NameTakenBy is null ? 0 : 1, description: "1 if another live agent has the same node name.");
        meter.CreateObservableGauge("peili.overlay.records", () => Count(overlay, Records), "{record}", "Directory records about this node (owned), and stored for other nodes (held).");
        meter.CreateObservableCounter("peili.overlay.sent", () => Count(overlay, Sent), "By", "Bytes of gossip sent, without the overhead of IP, UDP, HTTP and TLS.");
        Add(meter, overlay, "peili.overlay.datagrams.sent", "{datagram}", "Datagrams sent.", counters => counters.DatagramsSent);
        meter.CreateObservableCounter(
            "peili.overlay.datagrams.failed", () => overlay.SendFailures, "{datagram}", "Datagrams that could not be sent.");
        Add(meter, overlay, "peili.overlay.datagrams.received", "{datagram}", "Datagrams received, dropped ones included.", counters => counters.DatagramsReceived);
        meter.CreateObservableCounter("peili.overlay.datagrams.dropped", () => Count(overlay, Dropped), "{datagram}", "Datagrams dropped, by reason.");
        Add(meter, overlay, "peili.overlay.lookups", "{lookup}", "Lookups of the nodes that hold a digest or a tag.", counters => counters.Lookups);
        Add(meter, overlay, "peili.overlay.lookups.hedged", "{lookup}", "Lookups sent to a second tracker, because the first was late.", counters => counters.LookupsHedged);
        Add(meter, overlay, "peili.overlay.lookups.direct", "{lookup}", "Lookups sent directly to members, because no tracker had a definite answer.", counters => counters.LookupsAskedDirectly);
        Add(meter, overlay, "peili.overlay.announcements.lost", "{announcement}", "Announcements that a tracker never acknowledged.", counters => counters.AnnouncementsGivenUp);
        Add(meter, overlay, "peili.overlay.suspicions", "{suspicion}", "Times that this node suspected a member to be dead.", counters => counters.Suspicions);
        Add(meter, overlay, "peili.overlay.deaths", "{death}", "Members marked as dead on this node.", counters => counters.Deaths);
        Add(meter, overlay, "peili.overlay.refutations", "{refutation}", "Times that this node refuted a suspicion that it is dead.", counters => counters.Refutations);
        Add(meter, overlay, "peili.overlay.stalls", "{stall}", "Pauses of this process, as from a lack of processor time.", counters => counters.Stalls);
    }

    private static void Add(Meter meter, ClusterOverlay overlay, string name, string unit, string description, Func<OverlayCounters, long> read) =>
        meter.CreateObservableCounter(name, () => Count(overlay, node => [new Measurement<long>(read(node.Counters))]), unit, description);

    private static IEnumerable<Measurement<long>> Count(ClusterOverlay overlay, Func<OverlayNode, IEnumerable<Measurement<long>>> read) =>
        overlay.Node is { } node ? read(node) : Nothing;

    private static IEnumerable<Measurement<long>> Members(OverlayNode node)
    {
        var counts = node.CountMembers();
        return Labels.Each<MemberState>("state", state => counts[state]);
    }

    private static IEnumerable<Measurement<long>> Trouble(OverlayNode node)
    {
        var counts = node.CountMembers();
        return [Labels.Measure(counts.UdpBlocked, ("trouble", "udp_blocked")), Labels.Measure(counts.Avoided, ("trouble", "avoided"))];
    }

    private static IEnumerable<Measurement<long>> Records(OverlayNode node) =>
        [Labels.Measure(node.RecordsOwned, ("role", "owned")), Labels.Measure(node.RecordsHeld, ("role", "held"))];

    private static IEnumerable<Measurement<long>> Sent(OverlayNode node)
    {
        var counters = node.Counters;
        return [Labels.Measure(counters.DatagramBytesSent, ("via", "udp")), Labels.Measure(counters.BulkBytesSent, ("via", "bulk"))];
    }

    private static IEnumerable<Measurement<long>> Dropped(OverlayNode node) => Labels.Each<DropReason>("reason", node.Counters.Dropped);
}
