using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.LoadedImages;
using Peili.Operator.Features.LoadedImages.Drains;

namespace Peili.Operator.Tests.Features.LoadedImages.Drains;

public sealed class DrainPlanTests
{
    private static readonly LoadedContent s_content =
        new() { Digest = DrainNodes.Digest, MediaType = "manifest", TargetSize = 1, Size = 1, Platforms = ["linux/amd64"] };

    private static readonly LoadedImage s_image = LoadedImage.Of("local.peili.invalid/app:1") with
    {
        Spec = new LoadedImageSpec { Image = "local.peili.invalid/app:1", Content = s_content },
    };

    private static readonly DrainNode s_a = DrainNodes.Of("a", CopyState.Held);
    private static readonly DrainNode s_b = DrainNodes.Of("b", CopyState.Held);
    private static readonly DrainNode s_empty = DrainNodes.Of("c");

    [Fact]
    public void Holders_of_a_healthy_cluster_can_go_one_at_a_time() => Decide(s_a, s_b, s_empty).ShouldBe("a OneAtATime, b OneAtATime");

    [Fact]
    public void Cordoned_holder_may_go_and_the_other_waits_until_the_new_copy_is_complete()
    {
        Decide(s_a.Cordoned(), s_b, DrainNodes.Of("c", CopyState.Copying), DrainNodes.Of("d")).ShouldBe("b Blocked, c None");
        Decide(s_b.Cordoned(), DrainNodes.Of("c", CopyState.Copying)).ShouldBe("b Blocked, c None");
        Decide(s_b.Cordoned(), DrainNodes.Of("c", CopyState.Held)).ShouldBe("c Blocked");
    }

    [Fact]
    public void Holders_that_are_cordoned_together_both_wait() =>
        Decide(s_a.Cordoned(), s_b.Cordoned(), s_empty).ShouldBe("a Blocked, b Blocked");

    [Fact]
    public void Copy_of_a_silent_agent_releases_no_drain()
    {
        var silent = s_b with { Report = s_b.Report! with { UnreachableSince = DrainNodes.Now } };

        Decide(s_a.Cordoned(), silent, s_empty).ShouldBe("a Blocked, b Blocked");
    }

    [Fact]
    public void Drain_waits_however_long_the_agent_of_the_holder_or_of_the_only_other_node_is_silent()
    {
        Decide(Silent(s_a.Cordoned()), s_empty).ShouldBe("a Blocked");
        Decide(s_a.Cordoned(), Silent(s_empty)).ShouldBe("a Blocked");

        static DrainNode Silent(DrainNode node) =>
            node with { Report = node.Report! with { UnreachableSince = DrainNodes.Now.AddHours(-1) } };
    }

    [Fact]
    public void New_leader_keeps_the_guard_of_an_agent_that_it_has_never_heard()
    {
        var guard = Guard("a", DrainRule.Blocked);

        var plan = new DrainPlan([s_image], [s_a.Cordoned() with { Report = null }, s_empty], [guard], DrainNodes.Now);

        plan.Decisions["a"].Rule.ShouldBe(DrainRule.Blocked);
    }

    [Fact]
    public void New_leader_keeps_a_drain_waiting_for_the_only_other_agent_although_it_has_never_heard_that()
    {
        var guard = new Pod { Spec = new PodSpec { NodeName = "a" } };

        var plan = new DrainPlan([s_image], [s_a.Cordoned(), s_empty with { Report = null }], [guard], DrainNodes.Now);

        plan.Decisions.ShouldHaveSingleItem().Value.Rule.ShouldBe(DrainRule.Blocked);
    }

    [Fact]
    public void Restarted_agent_keeps_its_drain_waiting_while_it_verifies_the_copy() =>
        Decide(DrainNodes.Of("a", CopyState.Copying).Cordoned(), s_empty).ShouldBe("a Blocked");

    [Fact]
    public void Lost_image_holds_no_drain() => Decide(DrainNodes.Of("a", CopyState.NoSource).Cordoned(), s_empty).ShouldBe("");

    [Fact]
    public void Drain_does_not_wait_if_no_other_node_could_take_the_copy()
    {
        var arm = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = "arm64" } };
        DrainNode[] others =
        [
            DrainNodes.Of("c", CopyState.Failed),
            s_empty with { Node = s_empty.Node with { Status = arm } },
            s_empty.With(new LoadedImagesSpec { Prefixes = ["other.example"] }),
            s_empty.With(new RegistryMirrorSpec { Filters = ["/app"] }),
            s_empty with { Report = null },
            s_empty with { Report = new() { Reply = new StatusReply() } },
            s_empty with { Report = new() { Reply = new StatusReply { Loading = new LoadingStatus(), NotReady = "no containerd" } } },
        ];

        Decide(s_a.Cordoned(), s_empty).ShouldBe("a Blocked");
        Decide(s_a.Cordoned()).ShouldBe("");
        foreach (var other in others)
        {
            Decide(s_a.Cordoned(), other).ShouldNotContain("a Blocked", customMessage: $"{other}");
        }
    }

    [Theory]
    [InlineData(1, "a Blocked, c None")]
    [InlineData(0, "c None")]
    public void Failed_copy_releases_a_drain_only_if_its_node_lacks_room(long room, string expected)
    {
        var failed = DrainNodes.Of("c", CopyState.Failed);
        failed.Report!.Reply!.Loading.Room = room;

        Decide(s_a.Cordoned(), failed).ShouldBe(expected);
    }

    [Fact]
    public void Drain_waits_for_a_failed_copy_that_fits_below_the_limit_of_a_drain()
    {
        var failed = DrainNodes.Of("c", CopyState.Failed);
        failed.Report!.Reply!.Loading.Room = 0;
        failed.Report.Reply.Loading.Copies[0].FitsInDrain = true;

        Decide(s_a.Cordoned(), failed).ShouldBe("a Blocked, c None");
    }

    [Theory]
    [InlineData(29, "a Blocked")]
    [InlineData(30, "")]
    public void Drain_keeps_waiting_while_the_only_other_node_restarts_its_agent_or_containerd(int seconds, string expected)
    {
        var restarting = DrainNodes.Of("c");
        restarting.Report!.Reply!.NotReady = "no containerd";
        restarting.Report.Reply.Since = DrainNodes.Now.AddSeconds(-seconds).ToUnixTimeMilliseconds();

        Decide(s_a.Cordoned(), restarting).ShouldBe(expected);
    }

    [Fact]
    public void Drain_that_cannot_wait_for_lack_of_room_is_reported()
    {
        var full = DrainNodes.Of("c", CopyState.Failed);

        ListWithoutRoom(s_a.Cordoned(), full).ShouldBe(["a"]);
        ListWithoutRoom(s_a, full).ShouldBeEmpty();
        ListWithoutRoom(s_a.Cordoned(), s_b, full).ShouldBeEmpty();
        ListWithoutRoom(s_a.Cordoned()).ShouldBeEmpty();

        static IEnumerable<string> ListWithoutRoom(params DrainNode[] nodes) =>
            new DrainPlan([s_image], nodes, [], DrainNodes.Now).WithoutRoom.Select(decision => decision.Node.Name);
    }

    [Fact]
    public void Last_copy_holds_its_drain_while_the_other_nodes_are_cordoned()
    {
        Decide(s_a, s_empty.Cordoned()).ShouldBe("a Blocked");
        Decide(s_a.Cordoned(), s_empty.Cordoned() with { Report = null }).ShouldBe("a Blocked");
    }

    [Fact]
    public void Of_a_pool_that_is_cordoned_at_once_every_holder_but_the_last_can_go()
    {
        DrainNode[] cordoned = [s_a.Cordoned(), s_b.Cordoned()];
        var ofA = Guard("a", DrainRule.OneAtATime);
        var ofB = Guard("b", DrainRule.OneAtATime);
        var evicted = ofA with { Metadata = ofA.Metadata with { DeletionTimestamp = DrainNodes.Now } };

        Decide(s_a, s_b).ShouldBe("a OneAtATime, b OneAtATime");
        Decide(s_image, cordoned, [ofA, ofB]).ShouldBe("a OneAtATime, b OneAtATime");
        Decide(s_image, cordoned, [evicted, ofB]).ShouldBe("b Blocked");
        Decide(s_image, cordoned, [Guard("a", DrainRule.None), ofB]).ShouldBe("b Blocked");
        Decide(s_image, cordoned, []).ShouldBe("a Blocked, b Blocked");
    }

    [Fact]
    public void Only_node_of_its_platform_begins_no_wait_but_goes_on_with_one()
    {
        var arm = s_empty.Cordoned();
        arm = arm with { Node = arm.Node with { Status = new NodeStatus { NodeInfo = new NodeSystemInfo { Architecture = "arm64" } } } };

        Decide(s_a.Cordoned(), arm).ShouldBe("");
        Decide(s_image, [s_a], [Guard("a", DrainRule.Blocked)]).ShouldBe("");
        Decide(s_image, [s_a.Cordoned()], [Guard("a", DrainRule.Blocked)]).ShouldBe("a Blocked");
    }

    [Fact]
    public void Copy_on_a_node_that_leaves_all_pools_releases_no_drain() =>
        Decide(s_a.Cordoned(), s_b with { LeavesPools = true }, s_empty).ShouldBe("a Blocked, b Blocked");

    [Fact]
    public void Admitted_image_holds_a_drain_whatever_the_prefixes_are()
    {
        var none = new LoadedImagesSpec { Prefixes = [] };
        var admission = new LoadedAdmission { Image = s_image.Spec.Image, Digest = s_content.Digest };
        var admitted = s_image with { Status = new LoadedImageStatus { Admission = admission } };

        Decide(admitted, s_a.Cordoned().With(none), s_empty.With(none)).ShouldBe("a Blocked");
    }

    [Fact]
    public void New_node_counts_before_its_agent_responds()
    {
        var node = new Node { Metadata = new ObjectMeta { Name = "c", CreationTimestamp = DrainNodes.Now } };

        Decide(s_a.Cordoned(), new DrainNode(node, new RegistryMirror(), null)).ShouldBe("a Blocked");
    }

    [Fact]
    public void Image_that_gets_no_new_copies_holds_no_drain()
    {
        var ready = new Condition { Type = "Ready", Status = "False", Reason = LoadedImageReasons.OverBudget, Message = "" };

        Decide(s_image with { Status = new LoadedImageStatus { Conditions = [ready] } }, s_a.Cordoned(), s_empty).ShouldBe("");
    }

    [Fact]
    public void Guard_starts_during_the_upload()
    {
        var upload = new LoadedUpload { Content = s_content, TokenDigest = DrainNodes.Digest };
        var image = s_image with { Spec = s_image.Spec with { Content = null, Upload = upload, Copies = 1 } };

        Decide(image with { Status = new LoadedImageStatus { UploadNode = "a" } }, DrainNodes.Of("a"), s_empty).ShouldBe("a None");
    }

    private static string Decide(params DrainNode[] nodes) => Decide(s_image, nodes);

    private static Pod Guard(string node, DrainRule rule) => new()
    {
        Metadata = new ObjectMeta { Labels = new Dictionary<string, string> { [GuardPod.RuleLabel] = rule.ToString() } },
        Spec = new PodSpec { NodeName = node },
        Status = new PodStatus { Phase = "Running", Conditions = [new PodCondition { Type = "Ready", Status = "True" }] },
    };

    private static string Decide(LoadedImage image, params DrainNode[] nodes) => Decide(image, nodes, []);

    private static string Decide(LoadedImage image, DrainNode[] nodes, Pod[] guards) => string.Join(
        ", ",
        new DrainPlan([image], nodes, guards, DrainNodes.Now).Decisions
            .Select(one => $"{one.Key} {one.Value.Rule}").Order(StringComparer.Ordinal));
}
