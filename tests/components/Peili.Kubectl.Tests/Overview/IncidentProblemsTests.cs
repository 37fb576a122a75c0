using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubectl.Status.Nodes;
using Peili.Kubectl.Status.Overview;
using Peili.Kubernetes.Models;
using static Peili.Kubectl.Tests.Support.Statuses;

namespace Peili.Kubectl.Tests.Overview;

/// <summary>What <c>status</c> says of closed ports, of mistyped registries, and of a Peili that is switched off.</summary>
public sealed class IncidentProblemsTests
{
    private static readonly OperatorOverview s_operator = new(1, 1, "leader", Now, Now, 15, []);

    private static readonly RegistryMirror s_mirror = new()
    {
        Metadata = new() { Name = "default" },
        Status = new() { Conditions = [new() { Type = "Ready", Status = "True", Reason = "Mirroring" }] },
    };

    private static readonly Condition s_silent = new() { Type = "AgentReachable", Status = "False", Reason = "Unreachable" };

    private static readonly RegistryMirror s_inspecting = s_mirror with { Spec = new() { Mode = MirrorMode.Inspect } };

    [Fact]
    public void Ready_nodes_that_cannot_reach_each_other_are_wrong()
    {
        var problems = Find(s_mirror, Cut("a1", "b1"), Cut("a2", "b1"), Cut("b1", "a1, a2"));

        problems.Select(problem => problem.What).ShouldBe(["On b1: It cannot reach a1, a2.", "On a1, a2: It cannot reach b1."]);
        problems.ShouldAllBe(problem => problem.IsWrong && problem.Next.Contains("not supported", StringComparison.Ordinal));

        static NodeMirrorStatus Cut(string name, string peers) => NodeWith(
            name,
            RegistryState.Mirrored,
            new() { Type = "Ready", Status = "True", Reason = "Mirroring" },
            new() { Type = "PeersReachable", Status = "True", Reason = "SomePeersUnreachable", Message = $"It cannot reach {peers}." });
    }

    [Fact]
    public void The_limit_of_TCP_in_place_of_UDP_is_one_warning_for_all_nodes()
    {
        var problem = Find(s_mirror, Limited("b"), Limited("a")).ShouldHaveSingleItem();

        (problem.IsWrong, problem.What).ShouldBe((false, "On a, b: UDP is blocked."));

        static NodeMirrorStatus Limited(string name) => NodeWith(
            name,
            RegistryState.Mirrored,
            new() { Type = "Ready", Status = "True", Reason = "Mirroring" },
            new() { Type = "PeersReachable", Status = "True", Reason = "TcpLimitReached", Message = "UDP is blocked." });
    }

    [Fact]
    public void A_registry_without_images_is_only_noted()
    {
        RegistryOutage[] outages = [new() { Host = "reg.crop.test", Nodes = 1, Reason = "Unreachable" }];

        var problem = Find(s_mirror with { Status = s_mirror.Status! with { OutagesWithoutImages = outages } }).ShouldHaveSingleItem();

        problem.IsWrong.ShouldBeFalse();
        problem.What.ShouldEndWith("reg.crop.test (Unreachable).");
    }

    [Fact]
    public void The_mode_Inspect_names_each_node_that_may_still_ask_its_agent()
    {
        var inspected = new Condition { Type = "Ready", Status = "False", Reason = "HostsNotWritten", Message = "A file names it." };
        NodeMirrorStatus[] nodes =
        [
            NodeWith("free", RegistryState.NotMirrored, inspected),
            NodeWith("late", RegistryState.Mirrored, new Condition { Type = "Ready", Status = "True", Reason = "Mirroring" }),
            NodeWith("crashed", RegistryState.Mirrored, s_silent),
            NodeWith("talos", RegistryState.Mirrored, inspected),
        ];

        var problems = OffSwitchProblems.Find([s_inspecting], nodes).ToList();

        problems.Select(problem => problem.IsWrong).ShouldBe([true, false, false]);
        problems[0].What.ShouldEndWith("through the agents of late.");
        problems[1].What.ShouldEndWith("bypass it on crashed.");
        problems[2].What.ShouldMatch("agents of talos, because .* A file names it.$");
        OffSwitchProblems.Find([s_mirror], nodes).ShouldBeEmpty();
    }

    [Fact]
    public void A_switch_that_a_crashing_agent_has_stopped_does_not_advise_to_wait()
    {
        var stopped = s_inspecting with
        {
            Spec = s_inspecting.Spec with { UpstreamFallback = false },
            Status = new() { Conditions = [new() { Type = "Degraded", Status = "True", Reason = "RolloutStopped" }] },
        };
        NodeMirrorStatus[] nodes = [NodeWith("late", RegistryState.Mirrored), NodeWith("crashed", RegistryState.Mirrored, s_silent)];

        var problems = OffSwitchProblems.Find([stopped], nodes).ToList();

        problems.Select(problem => problem.IsWrong).ShouldBe([true, true]);
        problems[0].Next.ShouldContain("repair the agent");
        problems[1].What.ShouldContain("no pull may work on crashed");
    }

    [Fact]
    public void Each_flavor_gets_its_own_way_to_restore_the_hosts_files_of_a_silent_agent()
    {
        var closed = s_inspecting with { Spec = s_inspecting.Spec with { UpstreamFallback = false } };

        var problems = OffSwitchProblems.Find([closed], [Silent("a", "kubeadm"), Silent("b", "talos"), Silent("c", "k3s")]).ToList();

        problems.Count.ShouldBe(2);
        problems[0].Next.ShouldContain("peili-agent cleanup");
        problems[1].What.ShouldContain("no pull may work on b,");
        problems[1].Next.ShouldContain("talosctl reboot");

        static NodeMirrorStatus Silent(string name, string flavor)
        {
            var node = NodeWith(name, RegistryState.Mirrored, s_silent);
            return node with { Status = node.Status! with { Flavor = flavor } };
        }
    }

    [Fact]
    public void The_mode_Inspect_warns_of_loaded_images_and_does_not_advise_to_unload_them()
    {
        var refused = new Condition { Type = "Degraded", Status = "True", Reason = "NameNotAllowed", Message = "No. Remedy: unload it" };
        var image = LoadedImage.Of("local.peili.invalid/app:1") with { Status = new() { Conditions = [refused] } };

        var problem = LoadedImageProblems.Find([image], [s_inspecting]).ShouldHaveSingleItem();

        problem.IsWrong.ShouldBeTrue();
        problem.What.ShouldContain("neither served nor guarded");
        LoadedImageProblems.Find([], [s_inspecting]).ShouldBeEmpty();
    }

    private static IReadOnlyList<Problem> Find(RegistryMirror mirror, params NodeMirrorStatus[] nodes) =>
        ProblemFinder.Find("peili-system", s_operator, [], [mirror], [], nodes, Now);

    private static NodeMirrorStatus NodeWith(string name, RegistryState state, params Condition[] conditions) => new()
    {
        Metadata = new() { Name = name },
        Status = new() { Mirror = "default", Registries = [new() { Host = "_default", State = state }], Conditions = conditions },
    };
}
