using System.Text.Json;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.LoadedImages.Drains;

namespace Peili.Operator.Tests.Features.LoadedImages.Drains;

public sealed class GuardChangesTests
{
    private static readonly DrainNode s_node = DrainNodes.Of("a");
    private static readonly string[] s_names = GuardPod.NamesOn("a");

    [Fact]
    public void Guard_is_replaced_after_a_third_of_its_life_and_stays_until_its_successor_has_the_rule()
    {
        Compare(s_node, Guard(0, minutes: 9)).Create.ShouldBeEmpty();
        Compare(s_node, Guard(0, minutes: 10)).Create.ShouldBe([new NewGuard(s_node, s_names[1], TimeSpan.FromMinutes(30))]);

        var unlabelled = Compare(s_node, Guard(0, minutes: 11), Guard(1, minutes: 0, DrainRule.None));
        unlabelled.Delete.ShouldBeEmpty();
        unlabelled.Keep.Count.ShouldBe(2);

        var labelled = Compare(s_node, Guard(0, minutes: 11), Guard(1, minutes: 0));
        labelled.Delete.ShouldHaveSingleItem().Key.Name.ShouldBe(s_names[0]);
        labelled.Keep.ShouldHaveSingleItem().Pod.Key.Name.ShouldBe(s_names[1]);
    }

    [Fact]
    public void Guards_of_a_cordoned_node_are_never_replaced()
    {
        Compare(s_node.Cordoned(), Guard(0, minutes: 20)).Create.ShouldBeEmpty();
        Compare(s_node.Cordoned(), Guard(0, minutes: 11), Guard(1, minutes: 0)).Delete.ShouldBeEmpty();
    }

    [Fact]
    public void Guard_with_former_settings_is_replaced_even_if_it_never_starts()
    {
        var former = s_node.With(new RegistryMirrorSpec { Agent = new AgentSpec { Image = "mistyped:1" } });
        var rendered = GuardPod.Render(new NewGuard(former, s_names[0], former.Timeout), "peili-system", "agent:1");
        var annotations = rendered["metadata"]!["annotations"].Deserialize<Dictionary<string, string>>();
        var guard = Guard(0, minutes: 1);
        var running = guard with { Metadata = guard.Metadata with { Annotations = annotations } };
        var pending = running with { Status = new PodStatus { Phase = "Pending" } };

        Compare(former, pending).Delete.ShouldBeEmpty();
        Compare(former, running).Create.ShouldBeEmpty();
        Compare(s_node.Cordoned(), pending).Delete.ShouldBeEmpty();

        Compare(s_node, pending).Delete.ShouldHaveSingleItem();
        Compare(s_node, pending).Create.ShouldHaveSingleItem();
        Compare(s_node, running).Delete.ShouldBeEmpty();
        Compare(s_node, running).Create.ShouldHaveSingleItem();
    }

    [Fact]
    public void Timeout_counts_from_the_cordon()
    {
        Compare(s_node.Cordoned(minutesAgo: 25)).Create.ShouldHaveSingleItem().Lifetime.ShouldBe(TimeSpan.FromMinutes(5));

        var late = Compare(s_node.Cordoned(minutesAgo: 30), Guard(0, minutes: 1));
        late.Create.ShouldBeEmpty();
        late.Delete.ShouldHaveSingleItem();
        late.TimedOut.ShouldHaveSingleItem();
    }

    [Fact]
    public void Node_that_leaves_since_an_unknown_time_gets_no_new_guard() =>
        Compare(s_node with { Node = s_node.Node with { Spec = new NodeSpec { Unschedulable = true } } }).Create.ShouldBeEmpty();

    [Fact]
    public void Another_timeout_replaces_the_guard_and_zero_removes_it()
    {
        Compare(s_node.With(new LoadedImagesSpec { DrainTimeout = "2h" }), Guard(0, minutes: 0)).Create.ShouldHaveSingleItem();

        var off = Compare(s_node.With(new LoadedImagesSpec { DrainTimeout = "0s" }), Guard(0, minutes: 0));
        off.Delete.ShouldHaveSingleItem();
        off.Create.ShouldBeEmpty();
        off.Keep.ShouldBeEmpty();
    }

    [Fact]
    public void Pod_that_kubelet_rejects_is_tried_again_after_a_minute()
    {
        var rejected = new PodStatus { Phase = "Failed", Reason = "OutOfpods" };

        Compare(s_node, Guard(0, minutes: 0) with { Status = rejected }).Create.ShouldBeEmpty();
        Compare(s_node, Guard(0, minutes: 1) with { Status = rejected }).Create.ShouldHaveSingleItem();
    }

    [Fact]
    public void Pending_pod_counts_for_no_budget() =>
        Compare(s_node, Guard(0, minutes: 0) with { Status = new PodStatus { Phase = "Pending" } }).Keep.ShouldBeEmpty();

    [Fact]
    public void Budgets_count_a_guard_until_it_has_lost_its_rule()
    {
        Compare(s_node, Guard(0, minutes: 0)).ListRulesDuringChange().ShouldBe([DrainRule.Blocked]);

        var changing = Compare(s_node, Guard(0, minutes: 0, DrainRule.OneAtATime));
        changing.ListRulesDuringChange().ShouldBe([DrainRule.Blocked, DrainRule.OneAtATime]);

        var replaced = Compare(s_node, Guard(0, minutes: 11), Guard(1, minutes: 0));
        replaced.ListRulesDuringChange().ShouldBe([DrainRule.Blocked, DrainRule.Blocked]);
    }

    [Theory]
    [InlineData(14, true)]
    [InlineData(15, false)]
    public void Blocked_guard_counts_for_its_former_budget_while_an_eviction_can_be_in_flight(int secondsAgo, bool counts)
    {
        var blocked = Block(Guard(0, minutes: 1, DrainRule.OneAtATime), secondsAgo);

        Compare(s_node, blocked).ListRulesAfterChange().Contains(DrainRule.OneAtATime).ShouldBe(counts);
    }

    [Fact]
    public void New_guard_of_a_last_copy_does_not_hold_the_drains_of_healthy_holders()
    {
        var blocked = Block(Guard(0, minutes: 0, DrainRule.None), secondsAgo: 0);

        Compare(s_node, blocked).ListRulesAfterChange().ShouldBe([DrainRule.Blocked]);
    }

    [Fact]
    public void Guard_tolerates_no_taint_of_an_autoscaler_which_would_then_not_wait_for_it()
    {
        var pod = GuardPod.Render(new NewGuard(s_node, s_names[0], TimeSpan.FromMinutes(1)), "peili-system", "agent:1");

        pod["spec"]!["tolerations"]!.AsArray().Select(toleration => (string?)toleration!["effect"]).ShouldBe(["NoExecute"]);
    }

    [Fact]
    public void Guard_keeps_the_operator_only_if_it_holds_a_drain_or_would_hold_that_of_a_replica()
    {
        var guard = Guard(0, minutes: 1);
        var cordoned = s_node.Cordoned().Node;
        var replica = new Pod { Spec = new PodSpec { NodeName = s_node.Name } };

        GuardGate.NeedsOperator(guard, cordoned, []).ShouldBeTrue();
        GuardGate.NeedsOperator(Guard(0, minutes: 1, DrainRule.OneAtATime), s_node.Node, [replica]).ShouldBeTrue();
        GuardGate.NeedsOperator(guard, s_node.Node, []).ShouldBeFalse();
        GuardGate.NeedsOperator(Guard(0, minutes: 1, DrainRule.None), cordoned, [replica]).ShouldBeFalse();
        GuardGate.NeedsOperator(guard with { Status = new PodStatus { Phase = "Failed" } }, cordoned, [replica]).ShouldBeFalse();
    }

    /// <summary>Returns the pod as the operator's patch leaves it.</summary>
    private static Pod Block(Pod pod, int secondsAgo)
    {
        var patch = GuardPod.RenderRule(pod, DrainRule.Blocked, DrainNodes.Now.AddSeconds(-secondsAgo))["metadata"]!;
        var labels = patch["labels"].Deserialize<Dictionary<string, string>>();
        var annotations = patch["annotations"].Deserialize<Dictionary<string, string>>();
        return pod with { Metadata = pod.Metadata with { Labels = labels, Annotations = annotations } };
    }

    private static GuardChanges Compare(DrainNode node, params Pod[] pods) => new(
        new Dictionary<string, DrainDecision> { [node.Name] = new(node, DrainRule.Blocked, "app") }, pods, DrainNodes.Now);

    private static Pod Guard(int slot, int minutes, DrainRule rule = DrainRule.Blocked) => new()
    {
        Metadata = new ObjectMeta
        {
            Name = s_names[slot],
            CreationTimestamp = DrainNodes.Now.AddMinutes(-minutes),
            Labels = new Dictionary<string, string> { [GuardPod.RuleLabel] = rule.ToString() },
        },
        Spec = new PodSpec { NodeName = "a", ActiveDeadlineSeconds = 1800 },
        Status = new PodStatus { Phase = "Running", Conditions = [new PodCondition { Type = "Ready", Status = "True" }] },
    };
}
