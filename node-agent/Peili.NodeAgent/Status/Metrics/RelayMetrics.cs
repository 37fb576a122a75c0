using System.Diagnostics.Metrics;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Status.Metrics;

/// <summary>This node's part in cold starts.</summary>
internal static class RelayMetrics
{
    public static void Add(Meter meter, RelayCounters relay, BlobSessions sessions, Admission admission)
    {
        meter.CreateObservableCounter(
            "peili.agent.relay.grants", () => Labels.Each<RoleKind>("role", relay.Roles), "{grant}", "Roles that trackers assigned to this node in cold starts.");
        meter.CreateObservableCounter(
            "peili.agent.relay.stalls", () => Labels.Each<RelayStall>("reason", relay.Stalls), "{stall}", "Sources that were lost or too slow in a cold start, by reason.");
        meter.CreateObservableGauge(
            "peili.agent.relay.origins", () => sessions.Origins, "{blob}",
            "Blobs that this node is downloading from upstream as their origin.");
        meter.CreateObservableGauge("peili.agent.relay.children", () => admission.Count, "{node}", "Nodes that are streaming a blob from this node in a cold start.");
    }
}
