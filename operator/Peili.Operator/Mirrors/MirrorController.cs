using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Flavors;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Nodes;
using Peili.Operator.Resources;

namespace Peili.Operator.Mirrors;

/// <summary>
/// Keeps a RegistryMirror's DaemonSets and its status, and lets it go when its nodes are given back. What is made for it has no owner reference: deleted in the foreground, as
/// Argo CD does, it would lose its agents before they have put their nodes back. So its DaemonSets, Secret and pods are deleted here.
/// </summary>
internal sealed partial class MirrorController(
    ClusterCache cache,
    ClusterWriter writer,
    AppliedObjects applied,
    NodeAssignments assignments,
    AgentReports reports,
    FlavorCatalog flavors,
    Remediation remediation,
    Refusals refusals,
    ReconcileFailures failures,
    MissingPods missingPods,
    StartupTaint taint,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time,
    ILogger<MirrorController> logger) : IEntityController<RegistryMirror>
{
    /// <summary>Holds a deleted RegistryMirror until its nodes are as they were.</summary>
    public const string Finalizer = "peili.dev/restore-nodes";

    private static readonly TimeSpan s_whileLeaving = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_whilePodsMiss = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_whileRefused = TimeSpan.FromSeconds(30);

    // Servers before 1.21 refuse a field that they do not know.
    private volatile bool _hasProbeGrace = true;

    /// <summary>The name of a RegistryMirror in <see cref="ReconcileFailures"/>.</summary>
    public static string SubjectOf(string mirror) => $"RegistryMirror {mirror}";

    public async Task<ReconciliationResult<RegistryMirror>> ReconcileAsync(RegistryMirror mirror, CancellationToken cancellationToken)
    {
        var name = mirror.Key.Name;
        var isDeleted = mirror.Metadata.DeletionTimestamp is not null;
        var refused = default(Exception);
        if (!isDeleted && !(mirror.Metadata.Finalizers ?? []).Contains(Finalizer))
        {
            // Before the first effect; the informer brings it back with it.
            refused = await TryAsync(
                name, () => writer.SetFinalizerAsync(CrdKinds.RegistryMirror, mirror, Finalizer, isWanted: true, cancellationToken));
            if (refused is null)
            {
                return ReconciliationResult<RegistryMirror>.Success(mirror);
            }
        }

        var all = assignments.All().ToArray();
        var has = all.Where(node => node.Assignment.Mirror == name).Select(node => (node.Node, node.Assignment.Flavor, StatusOf(node.Node, name))).ToArray();
        var leaving = all.Where(node => node.Node.Mirror == name && !NodeLabels.Match(node.Node, node.Assignment)).Select(node => node.Node.Name).ToArray();
        var image = mirror.Spec.Agent.Image.Length > 0 ? mirror.Spec.Agent.Image : options.AgentImage;
        var pods = cache.Pods.Items.Values
            .Where(pod => pod.IsAgent && pod.Metadata.Labels!.GetValueOrDefault(Node.MirrorLabel) == name).ToArray();
        var replies =
            from node in has
            let report = reports.Of(node.Node.Name)
            where report is { IsReachable: true }
            select (node.Node, report.Reply!);
        var bootstrap = BootstrapDiscovery.Of(mirror, image, pods, [.. replies]);
        var missing = new HashSet<string>(StringComparer.Ordinal);
        var kept = new Dictionary<NamespacedName, DaemonSet>();
        var wanted = 0;
        var remedy = default(RemediationState);
        if (isDeleted)
        {
            var isGone = false;
            refused = await TryAsync(name, async () =>
            {
                if (await RemoveAgentsAsync(name, cancellationToken))
                {
                    await writer.SetFinalizerAsync(CrdKinds.RegistryMirror, mirror, Finalizer, isWanted: false, cancellationToken);
                    isGone = true;
                }
            });
            if (isGone)
            {
                LogGone(name);
                return ReconciliationResult<RegistryMirror>.Success(mirror);
            }
        }
        else if (MirrorState.MayChange(mirror) && refused is null)
        {
            // A refusal is told before it is tried again, and keeps nothing else waiting.
            refused = await TryAsync(
                name, async () => wanted = await KeepDaemonSetsAsync(mirror, has, image, bootstrap, missing, kept, cancellationToken));
            refused = await TryAsync(name, async () => remedy = await remediation.AdvanceAsync(mirror, has, image, cancellationToken))
                ?? refused;
        }

        // The informer may still have them as they were: rolled out, but not what was asked for just now.
        DaemonSet[] sets = [.. kept.Values.Concat(SetsOf(name).Where(set => !kept.ContainsKey(set.Key))).OrderBy(set => set.Metadata.Name, StringComparer.Ordinal)];
        var refusedPods = await missingPods.ExplainAsync(sets, cancellationToken);
        var seen = new MirrorObservation(
            mirror,
            MirrorState.Errors(mirror),
            missing,
            has,
            [.. all.Where(node => node.Assignment.Losers.Contains(name)).Select(node => (node.Node.Name, node.Assignment.Mirror!))],
            sets,
            MirrorState.MayChange(mirror) ? wanted : sets.Length,
            pods,
            leaving,
            remedy,
            options.Namespace,
            cache.Namespaces.Items.GetValueOrDefault(new NamespacedName(null, options.Namespace))?.Metadata.Labels?.GetValueOrDefault(PodSecurity.Enforce) ?? "")
        {
            AgentImage = image,
            Bootstrap = bootstrap,
            Refused = [.. refusals.Of(name), .. refusedPods],
            Failures = failures.Of(name),
            IsStuck = refused is not (null or ApiException { IsRefused: true }),
            Outages = RegistryOutages.Of(has.Select(node => (node.Node.Name, reports.Of(node.Node.Name), node.Item3))),
            Tainted = [.. has.Select(node => (node.Node.Name, Why: taint.WhyItStays(node.Node) ?? "")).Where(node => node.Why.Length > 0).OrderBy(node => node.Name, StringComparer.Ordinal)],
        };
        await KeepStatusAsync(seen, cancellationToken);
        return refused is not null
            ? ReconciliationResult<RegistryMirror>.Failure(mirror, refused.Message, refused)
            : ReconciliationResult<RegistryMirror>.Success(
                mirror,
                isDeleted || leaving.Length > 0 ? s_whileLeaving
                : sets.Any(set => set.MissingPods > 0) ? s_whilePodsMiss
                : seen.Refused.Count > 0 || seen.Failures.Count > 0 || remedy?.Running is not null ? s_whileRefused
                : null);
    }

    /// <summary>Somebody took the finalizer off.</summary>
    public async Task<ReconciliationResult<RegistryMirror>> DeletedAsync(RegistryMirror mirror, CancellationToken cancellationToken) =>
        ReconciliationResult<RegistryMirror>.Success(
            mirror, SetsOf(mirror.Key.Name).Count == 0 || await RemoveAgentsAsync(mirror.Key.Name, cancellationToken) ? null : s_whileLeaving);

    /// <summary>Returns a rejection or a lasting failure instead of throwing, so that the status can report it.</summary>
    private async Task<Exception?> TryAsync(string mirror, Func<Task> write)
    {
        try
        {
            await write();
            return null;
        }
        catch (Exception exception) when (
            exception is ApiException { IsRefused: true }
                || (exception is not OperationCanceledException && failures.IsFailing(SubjectOf(mirror))))
        {
            return exception;
        }
    }

    /// <summary>Applies a DaemonSet for each flavor, and deletes those of flavors that no node has any more.</summary>
    /// <param name="mirror">The RegistryMirror.</param>
    /// <param name="nodes">Its nodes.</param>
    /// <param name="image">The agents' image.</param>
    /// <param name="bootstrap">The images for new nodes.</param>
    /// <param name="missing">Takes up what the spec refers to and is not there.</param>
    /// <param name="kept">Takes up the DaemonSets as they stand then.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>How many there are to be.</returns>
    private async Task<int> KeepDaemonSetsAsync(
        RegistryMirror mirror,
        IReadOnlyList<(Node Node, Flavor Flavor, NodeMirrorStatusStatus? Status)> nodes,
        string image,
        BootstrapStatus? bootstrap,
        HashSet<string> missing,
        Dictionary<NamespacedName, DaemonSet> kept,
        CancellationToken cancellationToken)
    {
        var name = mirror.Metadata.Name!;
        var configuration = MirrorConfiguration.Render(mirror, cache.Secrets, options.Namespace, missing);
        var needed = nodes.Select(node => node.Flavor).Where(flavor => flavor.Verdict != FlavorVerdict.Unsupported).Distinct().ToArray();
        if (missing.Count > 0)
        {
            return needed.Length;
        }

        if (configuration is not null)
        {
            await applied.KeepAsync(Kinds.Secret, configuration, cache.Secrets, cancellationToken);
        }

        // Once agents have mirrored, one that inspects may inherit their changes, and needs the node's state to revert them.
        var keepsStateInPods = mirror.Spec.Mode == MirrorMode.Inspect
            && cache.DaemonSets.Items.Values.All(set => set.Metadata.Annotations?.ContainsKey(DaemonSet.StateInPod) == true);
        var refused = default(Exception);
        foreach (var flavor in needed)
        {
            var hash = configuration is null ? null : AppliedObjects.HashOf(configuration["data"]!.AsObject());
            refused = await TryAsync(name, async () =>
            {
                var rendered = AgentDaemonSet.Render(mirror, flavor, flavors.Unknown, image, options.Namespace, hash, bootstrap);
                if (keepsStateInPods)
                {
                    AgentDaemonSet.KeepStateInPod(rendered);
                }

                var set = await KeepDaemonSetAsync(rendered, cancellationToken);
                kept[set.Key] = set;
            }) ?? refused;
        }

        if (refused is not null)
        {
            throw refused;
        }

        // Not before the last node of a flavor is released: its label goes then.
        foreach (var set in SetsOf(name).Where(set => needed.All(flavor => AgentDaemonSet.NameOf(name, flavor.Name) != set.Metadata.Name)))
        {
            var flavor = set.Metadata.Labels?.GetValueOrDefault(Node.FlavorLabel);
            if (!cache.Nodes.Items.Values.Any(node => node.Mirror == name && node.Flavor == flavor))
            {
                await writer.DeleteAsync(Kinds.DaemonSet, set.Key, cancellationToken);
            }
        }

        return needed.Length;
    }

    private async Task<DaemonSet> KeepDaemonSetAsync(JsonObject rendered, CancellationToken cancellationToken)
    {
        if (_hasProbeGrace)
        {
            try
            {
                return await applied.KeepAsync(Kinds.DaemonSet, rendered, cache.DaemonSets, cancellationToken);
            }
            catch (ApiException refused) when (refused.Message.Contains(AgentDaemonSet.ProbeGrace, StringComparison.Ordinal))
            {
                _hasProbeGrace = false;
            }
        }

        AgentDaemonSet.LeaveOutProbeGrace(rendered);
        return await applied.KeepAsync(Kinds.DaemonSet, rendered, cache.DaemonSets, cancellationToken);
    }

    /// <summary>Deletes everything that was made for a RegistryMirror, once no node has its label.</summary>
    private async Task<bool> RemoveAgentsAsync(string name, CancellationToken cancellationToken)
    {
        if (cache.Nodes.Items.Values.Any(node => node.Mirror == name))
        {
            return false;
        }

        foreach (var set in SetsOf(name))
        {
            await writer.DeleteAsync(Kinds.DaemonSet, set.Key, cancellationToken);
        }

        await writer.DeleteAsync(Kinds.Secret, new NamespacedName(options.Namespace, MirrorConfiguration.NameOf(name)), cancellationToken);
        foreach (var pod in cache.Pods.Items.Values.Where(pod => pod.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) == name && pod.Metadata.Labels.ContainsKey(Node.FlavorLabel) == false))
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }

        return true;
    }

    private async Task KeepStatusAsync(MirrorObservation seen, CancellationToken cancellationToken)
    {
        var before = seen.Mirror.Status;
        var status = MirrorStatusReport.Of(seen, time.GetUtcNow());
        if (before is not null && StatusJson.Same(before, status, CrdJson.Default.RegistryMirrorStatus))
        {
            return;
        }

        TellOfChanges(seen.Mirror, before, status);
        try
        {
            await writer.ApplyStatusAsync(CrdKinds.RegistryMirror, seen.Mirror.Metadata.Name!, status, CrdJson.Default.RegistryMirrorStatus, cancellationToken);
        }
        catch (ApiException exception) when (exception.IsRefused)
        {
            events.Record(CrdKinds.RegistryMirror, seen.Mirror, isWarning: true, "StatusRefused", "Reconcile", $"The status cannot be updated and is outdated: {exception.Message}");
            throw;
        }
    }

    /// <summary>Records an event for each change of an outage, and of a condition that a person must know of.</summary>
    private void TellOfChanges(RegistryMirror mirror, RegistryMirrorStatus? before, RegistryMirrorStatus status)
    {
        foreach (var (isWarning, reason, note) in RegistryOutages.EventsOf(before?.Outages ?? [], status.Outages))
        {
            events.Record(CrdKinds.RegistryMirror, mirror, isWarning, reason, "Reconcile", note);
        }

        foreach (var condition in status.Conditions)
        {
            var old = before?.Conditions.FirstOrDefault(other => other.Type == condition.Type);
            var isBad = condition is { Type: MirrorConditions.Degraded or MirrorConditions.Conflicted, Status: "True" } or { Type: MirrorConditions.PodSecurityReady, Status: "False" };
            var isGood = condition is { Type: MirrorConditions.Ready, Status: "True" };
            if ((isBad || isGood) && (old?.Status != condition.Status || old.Reason != condition.Reason))
            {
                events.Record(CrdKinds.RegistryMirror, mirror, isBad, condition.Reason, "Reconcile", condition.Message);
            }
        }
    }

    private IReadOnlyList<DaemonSet> SetsOf(string mirror) => [.. cache.DaemonSets.Items.Values.Where(set => set.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) == mirror)];

    // What a node said of the RegistryMirror that had it before says nothing of this one.
    private NodeMirrorStatusStatus? StatusOf(Node node, string mirror) =>
        cache.Statuses.Items.GetValueOrDefault(new NamespacedName(null, node.Name))?.Status is { } status && status.Mirror == mirror ? status : null;

    [LoggerMessage(EventId = 500, Level = LogLevel.Information, Message = "RegistryMirror {Name} has released all its nodes")]
    private partial void LogGone(string name);
}
