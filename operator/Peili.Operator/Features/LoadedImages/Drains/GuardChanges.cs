using Peili.Crds.BuiltIn;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>
/// Compares the guard pods with a <see cref="DrainPlan"/>. A guard ends by itself after the timeout, which limits a drain's wait while
/// the operator is down. That deadline cannot be extended, so a successor replaces each guard after a third of its life.
/// </summary>
internal sealed class GuardChanges
{
    /// <summary>A pod that kubelet has rejected stays this long, as a backoff.</summary>
    private static readonly TimeSpan s_rejectionBackoff = TimeSpan.FromMinutes(1);

    /// <summary>After a conflict, the API server retries an eviction for up to 11 s, with the budget that it selected first.</summary>
    private static readonly TimeSpan s_maxEvictionTime = TimeSpan.FromSeconds(15);

    private readonly DateTimeOffset _now;

    public GuardChanges(IReadOnlyDictionary<string, DrainDecision> decisions, IEnumerable<Pod> guards, DateTimeOffset now)
    {
        _now = now;
        var byNode = guards.ToLookup(pod => pod.Spec?.NodeName ?? "", StringComparer.Ordinal);
        foreach (var pods in byNode.Where(pods => !decisions.ContainsKey(pods.Key)))
        {
            Delete.AddRange(pods);
        }

        foreach (var (node, decision) in decisions)
        {
            Compare(decision, [.. byNode[node].OrderBy(pod => pod.Metadata.CreationTimestamp)]);
        }
    }

    public List<NewGuard> Create { get; } = [];

    /// <summary>The running guards that stay, each with the rule that it must have.</summary>
    public List<(Pod Pod, DrainRule Rule)> Keep { get; } = [];

    public List<Pod> Delete { get; } = [];

    /// <summary>The nodes that have a last copy, and whose drain has waited for the whole timeout.</summary>
    public List<DrainDecision> TimedOut { get; } = [];

    /// <summary>
    /// Returns the rules that the budgets must count until all changes are written. A guard whose rule changes counts for both, because a
    /// budget that selects more pods than it counts allows an eviction.
    /// </summary>
    public List<DrainRule> ListRulesDuringChange()
    {
        var changing = Keep.Where(guard => GuardPod.RuleOf(guard.Pod) != guard.Rule).Select(guard => guard.Pod);
        var ending = Delete.Where(pod => pod.IsReady && !GuardPod.HasEnded(pod));
        return [.. ListRulesAfterChange(), .. changing.Concat(ending).Select(GuardPod.RuleOf)];
    }

    /// <summary>
    /// Returns the rules that the budgets must count when all changes are written. A guard that was just blocked still counts for its
    /// former budget: an eviction in flight succeeds if that is lowered, and kubectl takes the 404 of a deleted one for success.
    /// </summary>
    public List<DrainRule> ListRulesAfterChange()
    {
        var justBlocked = Keep.Where(guard => guard.Rule == DrainRule.Blocked && _now - GuardPod.BlockedAt(guard.Pod) < s_maxEvictionTime);
        return [.. Keep.Select(guard => guard.Rule), .. justBlocked.Select(_ => DrainRule.OneAtATime)];
    }

    private void Compare(DrainDecision decision, List<Pod> pods)
    {
        var node = decision.Node;
        if (node.Timeout == TimeSpan.Zero)
        {
            Delete.AddRange(pods);
            return;
        }

        var lifetime = node.Node.IsLeaving ? node.LeavingSince + node.Timeout - _now : node.Timeout;
        if (lifetime <= TimeSpan.Zero)
        {
            Delete.AddRange(pods);
            TimedOut.Add(decision);
            return;
        }

        Delete.AddRange(pods.Where(pod => GuardPod.HasEnded(pod) && !IsRecentlyRejected(pod)));
        var live = pods.FindAll(pod => !GuardPod.HasEnded(pod));

        // A guard with former settings, such as a mistyped image, may never start.
        var stuck = live.FindAll(pod => !node.Node.IsLeaving && !pod.IsReady && GuardPod.IsOutdated(pod, node.Mirror.Spec.Agent));
        Delete.AddRange(stuck);
        live.RemoveAll(stuck.Contains);

        // A running drain waits only for the pods that it has listed, so the guard of a leaving node is never replaced.
        if (!node.Node.IsLeaving && live is [var old, { IsReady: true } successor] && GuardPod.RuleOf(successor) == decision.Rule)
        {
            Delete.Add(old);
            live.Remove(old);
        }

        Keep.AddRange(live.Where(pod => pod.IsReady).Select(pod => (pod, decision.Rule)));
        var needsPod = live.Count == 0 || (!node.Node.IsLeaving && live is [{ IsReady: true } only] && IsDue(only, node));
        var freeName = GuardPod.NamesOn(node.Name).FirstOrDefault(name => !pods.Exists(pod => pod.Key.Name == name));
        if (needsPod && freeName is not null && lifetime is not null && !pods.Exists(IsRecentlyRejected))
        {
            Create.Add(new NewGuard(node, freeName, lifetime.Value));
        }
    }

    private bool IsDue(Pod pod, DrainNode node) =>
        _now - pod.Metadata.CreationTimestamp >= node.Timeout / 3
        || pod.Spec?.ActiveDeadlineSeconds != GuardPod.SecondsOf(node.Timeout)
        || GuardPod.IsOutdated(pod, node.Mirror.Spec.Agent);

    private bool IsRecentlyRejected(Pod pod) =>
        pod.Status is { Phase: "Failed", Reason: not "DeadlineExceeded" } && _now - pod.Metadata.CreationTimestamp < s_rejectionBackoff;
}
