using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Controllers;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>
/// Makes a drain wait while its node has the last copy of a loaded image. The shared item sets the rules of all guard pods, and their
/// budgets. The item of a node creates its pod, so that a rejected pod delays no other change.
/// </summary>
internal sealed class DrainController(
    OperatorOptions options,
    ClusterCache cache,
    ClusterWriter writer,
    AppliedObjects applied,
    OperatorPullSecrets pullSecrets,
    ControllerQueue<DrainController> queue,
    AgentReports reports,
    AgentPoller poller,
    AgentAddresses addresses,
    PoolExits exits,
    GuardBudgets budgets,
    DrainEvents events,
    TimeProvider time) : IEntityController<Node>, ISharedReconciler
{
    /// <summary>Guards age, and the patience with starting agents ends, without any change.</summary>
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(5);

    private Dictionary<string, NewGuard> _missing = [];

    public string SharedSubject => "the guards of drains";

    private NamespacedName ProgramKey => new(options.Namespace, GuardPod.Name);

    public async Task<TimeSpan?> ReconcileSharedAsync(CancellationToken cancellationToken)
    {
        // An incomplete view would release waiting drains. The item is enqueued again when the view is complete.
        if (!cache.LoadedImages.HasSynced || !poller.AskedAll.IsCompleted)
        {
            return null;
        }

        var guards = cache.Pods.Items.Values.Where(GuardPod.IsGuard).ToList();
        var images = cache.LoadedImages.Items.Values.ToList();
        var now = time.GetUtcNow();
        var plan = new DrainPlan(images, images.Count == 0 ? [] : [.. ListNodes(exits.List())], guards, now);
        var decisions = plan.Decisions;
        var changes = new GuardChanges(decisions, guards, now);
        events.Record(decisions.Values, changes.TimedOut);
        events.RecordLackOfRoom(plan.WithoutRoom);

        _missing = changes.Create.ToDictionary(guard => guard.Node.Name, StringComparer.Ordinal);
        var needsProgram = guards.Count > 0 || _missing.Count > 0;
        if (needsProgram || budgets.Exist)
        {
            await ApplyRulesAsync(changes, cancellationToken);
        }

        await ReconcileProgramAsync(needsProgram, cancellationToken);
        foreach (var node in _missing.Keys)
        {
            queue.Add(node);
        }

        return needsProgram || decisions.Count > 0 ? s_interval : null;
    }

    public async Task<ReconciliationResult<Node>> ReconcileAsync(Node node, CancellationToken cancellationToken)
    {
        if (_missing.TryGetValue(node.Name, out var guard))
        {
            var pod = GuardPod.Render(guard, options.Namespace, options.AgentImage);
            await pullSecrets.LendAsync(pod, cancellationToken);
            await writer.ApplyFirstAdmittedAsync(HostPod.Kind, PodResources.Variants(pod, guard.Node.Mirror.Spec.Agent), cancellationToken);
        }

        return ReconciliationResult<Node>.Success(node);
    }

    /// <summary>The shared item deletes the node's guards.</summary>
    public Task<ReconciliationResult<Node>> DeletedAsync(Node node, CancellationToken cancellationToken) =>
        Task.FromResult(ReconciliationResult<Node>.Success(node));

    private IEnumerable<DrainNode> ListNodes(HashSet<string> leaving) =>
        from node in cache.Nodes.Items.Values.Where(addresses.HasAgent)
        let mirror = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror!))
        where mirror is { Spec.Mode: MirrorMode.Mirror, Metadata.DeletionTimestamp: null }
        select new DrainNode(node, mirror, reports.Of(node.Name)) { LeavesPools = leaving.Contains(node.Name) };

    /// <summary>Releases a node only after the watch has confirmed the stricter rules of those that keep its images.</summary>
    private async Task ApplyRulesAsync(GuardChanges changes, CancellationToken cancellationToken)
    {
        await budgets.RaiseAsync(changes.ListRulesDuringChange(), cancellationToken);
        var stricter = changes.Keep.FindAll(guard => guard.Rule > GuardPod.RuleOf(guard.Pod));
        if (stricter.Count > 0)
        {
            await SetRulesAsync(stricter, cancellationToken);
            return;
        }

        await SetRulesAsync(changes.Keep.FindAll(guard => guard.Rule < GuardPod.RuleOf(guard.Pod)), cancellationToken);
        foreach (var pod in changes.Delete.Where(pod => pod.Metadata.DeletionTimestamp is null))
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }

        await budgets.LowerAsync(changes.ListRulesAfterChange(), cancellationToken);
    }

    private async Task SetRulesAsync(List<(Pod Pod, DrainRule Rule)> guards, CancellationToken cancellationToken)
    {
        foreach (var (pod, rule) in guards)
        {
            var patch = Patch.Merge(GuardPod.RenderRule(pod, rule, time.GetUtcNow()));
            await writer.PatchAsync(Kinds.Pod, pod.Key, patch, cancellationToken);
        }
    }

    private async Task ReconcileProgramAsync(bool isNeeded, CancellationToken cancellationToken)
    {
        if (isNeeded)
        {
            await applied.KeepAsync(Kinds.ConfigMap, GuardPod.RenderProgram(options.Namespace), cache.ConfigMaps, cancellationToken);
        }
        else if (cache.ConfigMaps.Items.ContainsKey(ProgramKey))
        {
            await writer.DeleteAsync(Kinds.ConfigMap, ProgramKey, cancellationToken);
        }
    }
}
