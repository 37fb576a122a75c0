using Peili.Crds;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Writes the status of a RegistryMirror if it has changed, and records events for the changes.</summary>
internal sealed class MirrorStatusWriter(ClusterWriter writer, EventRecorder events, TimeProvider time)
{
    public async Task UpdateAsync(MirrorObservation seen, CancellationToken cancellationToken)
    {
        var mirror = seen.Mirror;
        var status = MirrorStatusReport.Of(seen, time.GetUtcNow());
        if (mirror.Status is { } before && StatusJson.Same(before, status, CrdJson.Default.RegistryMirrorStatus))
        {
            return;
        }

        RecordEvents(mirror, status);
        try
        {
            await writer.ApplyStatusAsync(
                CrdKinds.RegistryMirror, mirror.Key.Name, status, CrdJson.Default.RegistryMirrorStatus, cancellationToken);
        }
        catch (ApiException exception) when (exception.IsRefused)
        {
            var note = $"The status cannot be updated and is outdated: {exception.Message}";
            events.Record(CrdKinds.RegistryMirror, mirror, isWarning: true, "StatusRefused", "Reconcile", note);
            throw;
        }
    }

    /// <summary>Records an event for each change of an outage, and of a condition that matters to a person.</summary>
    private void RecordEvents(RegistryMirror mirror, RegistryMirrorStatus status)
    {
        foreach (var (isWarning, reason, note) in RegistryOutages.EventsOf(mirror.Status?.Outages ?? [], status.Outages))
        {
            events.Record(CrdKinds.RegistryMirror, mirror, isWarning, reason, "Reconcile", note);
        }

        foreach (var condition in status.Conditions)
        {
            var old = mirror.Status?.Conditions.FirstOrDefault(other => other.Type == condition.Type);
            var isBad = condition is { Type: MirrorConditions.Degraded or MirrorConditions.Conflicted, Status: "True" }
                or { Type: MirrorConditions.PodSecurityReady, Status: "False" };
            var isGood = condition is { Type: MirrorConditions.Ready, Status: "True" };
            if ((isBad || isGood) && (old?.Status != condition.Status || old.Reason != condition.Reason))
            {
                events.Record(CrdKinds.RegistryMirror, mirror, isBad, condition.Reason, "Reconcile", condition.Message);
            }
        }
    }
}
