using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Operator.Cluster;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Reconciles a RegistryMirror: its finalizer, its DaemonSets, the remediation of its nodes, and its status.</summary>
internal sealed partial class MirrorController(
    ClusterWriter writer,
    MirrorObserver observer,
    ServeMigration migration,
    MirrorAgents agents,
    Remediation remediation,
    MirrorStatusWriter statuses,
    ILogger<MirrorController> logger) : IEntityController<RegistryMirror>
{
    /// <summary>Holds a deleted RegistryMirror until its nodes are as they were.</summary>
    public const string Finalizer = "peili.dev/restore-nodes";

    /// <summary>Only events explain a missing pod, and the operator does not watch events.</summary>
    private static readonly TimeSpan s_eventPollInterval = TimeSpan.FromSeconds(5);

    /// <summary>Refusals and failures expire, and remediations, copies of images and starts of nodes time out.</summary>
    private static readonly TimeSpan s_timeoutCheckInterval = TimeSpan.FromSeconds(30);

    /// <summary>The name of a RegistryMirror in <see cref="ReconcileFailures"/>.</summary>
    public static string SubjectOf(string mirror) => $"RegistryMirror {mirror}";

    public async Task<ReconciliationResult<RegistryMirror>> ReconcileAsync(RegistryMirror mirror, CancellationToken cancellationToken)
    {
        var pass = observer.ReadInputs(mirror);
        if (mirror.Metadata.DeletionTimestamp is not null)
        {
            await pass.TryAsync(FinalizeAsync, cancellationToken);
        }
        else if (mirror.Metadata.Finalizers?.Contains(Finalizer) != true)
        {
            await pass.TryAsync(AddFinalizerAsync, cancellationToken);
        }
        else if (MirrorState.MayChange(mirror) && await pass.TryAsync(migration.RunAsync, cancellationToken))
        {
            await pass.TryAsync(agents.ApplyAsync, cancellationToken);
            await pass.TryAsync(RemediateAsync, cancellationToken);
        }

        if (pass.HasChangedFinalizer)
        {
            // The informer's event starts the next reconcile.
            return ReconciliationResult<RegistryMirror>.Success(mirror);
        }

        var seen = await observer.ObserveAsync(pass, cancellationToken);
        await statuses.UpdateAsync(seen, cancellationToken);
        return pass.Error is { } error
            ? ReconciliationResult<RegistryMirror>.Failure(mirror, error.Message, error)
            : ReconciliationResult<RegistryMirror>.Success(mirror, RequeueAfter(seen));
    }

    /// <summary>If the finalizer was removed by hand, the agents are left. The release of each node enqueues the name again.</summary>
    public async Task<ReconciliationResult<RegistryMirror>> DeletedAsync(RegistryMirror mirror, CancellationToken cancellationToken)
    {
        if (agents.DaemonSetsOf(mirror.Key.Name).Count > 0)
        {
            await agents.TryRemoveAsync(mirror.Key.Name, cancellationToken);
        }

        return ReconciliationResult<RegistryMirror>.Success(mirror);
    }

    private static TimeSpan? RequeueAfter(MirrorObservation seen)
    {
        if (seen.DaemonSets.Any(set => set.MissingPods > 0))
        {
            return s_eventPollInterval;
        }

        var hasTimeout = seen.Refused.Count > 0 || seen.Failures.Count > 0 || seen.Remediation?.Running is not null;
        var mayBeStarting = seen.Pods.Any(FailingAgents.HasTrouble) || (seen.Mirror.Spec.Mode == MirrorMode.Mirror
            && seen.Nodes.Any(node => node.Status is { Verdict: not Verdict.Unsupported } && !MirroringNodes.Mirrors(node.Status)));

        // A deletion that becomes overdue raises no event.
        var isStopping = seen.Pods.Any(pod => pod.Metadata.DeletionTimestamp is not null);
        return hasTimeout || mayBeStarting || isStopping ? s_timeoutCheckInterval : null;
    }

    private async Task AddFinalizerAsync(MirrorPass pass, CancellationToken cancellationToken)
    {
        await writer.SetFinalizerAsync(CrdKinds.RegistryMirror, pass.Mirror, Finalizer, isWanted: true, cancellationToken);
        pass.HasChangedFinalizer = true;
    }

    private async Task FinalizeAsync(MirrorPass pass, CancellationToken cancellationToken)
    {
        if (await agents.TryRemoveAsync(pass.Name, cancellationToken))
        {
            await writer.SetFinalizerAsync(CrdKinds.RegistryMirror, pass.Mirror, Finalizer, isWanted: false, cancellationToken);
            pass.HasChangedFinalizer = true;
            LogGone(pass.Name);
        }
    }

    private async Task RemediateAsync(MirrorPass pass, CancellationToken cancellationToken) =>
        pass.Remediation = await remediation.AdvanceAsync(pass.Mirror, pass.Nodes, pass.AgentImage, cancellationToken);

    [LoggerMessage(EventId = 500, Level = LogLevel.Information, Message = "RegistryMirror {Name} has released all its nodes")]
    private partial void LogGone(string name);
}
