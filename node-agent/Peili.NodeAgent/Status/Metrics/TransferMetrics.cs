using System.Diagnostics.Metrics;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.PullApi;

namespace Peili.NodeAgent.Status.Metrics;

/// <summary>What was asked, what was given, and from where.</summary>
internal static class TransferMetrics
{
    public static void Add(Meter meter, TransferStatistics transfers, RequestCounters requests)
    {
        meter.CreateObservableCounter(
            "peili.agent.pulled",
            () => transfers.Registries.All.SelectMany(registry => Enum.GetValues<TransferSource>().Select(source =>
                Labels.Measure(registry.Value[source], ("registry", registry.Key), ("source", Labels.Of(source))))),
            "By",
            "Bytes that containerd pulled, by registry and source. The source none is upstream or another mirror.");
        meter.CreateObservableCounter("peili.agent.uploaded", () => transfers.UploadedBytes, "By", "Bytes sent to other nodes.");
        meter.CreateObservableCounter(
            "peili.agent.requests",
            () => Count("containerd", Listener.Registry, requests).Concat(Count("peer", Listener.Peer, requests)),
            "{request}",
            "Requests to the registry API, by client, kind of content and outcome.");
        meter.CreateObservableGauge(
            "peili.agent.transfers.active",
            () => new[] { CountActive("containerd", Listener.Registry, transfers), CountActive("peer", Listener.Peer, transfers) },
            "{transfer}",
            "Responses that are being sent, by receiver.");
        meter.CreateObservableCounter("peili.agent.hedges", () => transfers.Hedges, "{hedge}", "Requests sent to a further holder, because the previous one was late.");
        meter.CreateObservableCounter("peili.agent.resumptions", () => transfers.Resumptions, "{resumption}", "Interrupted transfers that were resumed from another node.");
        meter.CreateObservableCounter("peili.agent.digest.mismatches", () => transfers.WrongDigests, "{content}", "Blobs and manifests from other nodes that did not match their digest.");
        meter.CreateObservableGauge(
            "peili.agent.since.last.mirrored",
            () => transfers.SinceLastMirrored is { } since ? [new Measurement<double>(since.TotalSeconds)] : Array.Empty<Measurement<double>>(),
            "s",
            "Time since the last transfer to or from another node. Absent before the first one.");
    }

    private static IEnumerable<Measurement<long>> Count(string from, Listener listener, RequestCounters requests) =>
        Enum.GetValues<RequestKind>().SelectMany(kind => Enum.GetValues<RequestOutcome>().Select(outcome =>
            Labels.Measure(requests[listener, kind, outcome], ("from", from), ("kind", Labels.Of(kind)), ("outcome", Labels.Of(outcome)))));

    private static Measurement<long> CountActive(string to, Listener listener, TransferStatistics transfers) =>
        Labels.Measure(transfers.Active.Count(transfer => transfer.Listener == listener), ("to", to));
}
