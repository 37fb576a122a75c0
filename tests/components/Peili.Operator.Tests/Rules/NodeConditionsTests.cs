using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Tests.Rules;

/// <summary>What a NodeMirrorStatus says, given what was seen.</summary>
public sealed class NodeConditionsTests
{
    private static readonly DateTimeOffset s_now = new(2026, 11, 21, 12, 0, 0, TimeSpan.Zero);
    private static readonly Flavor s_flavor = FlavorCatalog.BuiltIn.Get("kubeadm");
    private static readonly Node s_node = new()
    {
        Metadata = new ObjectMeta { Name = "a" },
        Status = new NodeStatus { Addresses = [new NodeAddress { Type = "InternalIP", Address = "10.0.0.1" }] },
    };

    [Fact]
    public void All_is_well() => Reasons(Seen(Report(_ => { }))).ShouldBe("Ready=True/Mirroring AgentReachable=True/Answers PeersReachable=True/Connected ContainerdCompatible=True/Compatible");

    [Fact]
    public void The_sandbox_image_needs_no_grant()
    {
        var report = Report(reply =>
        {
            reply.SandboxImage = $"registry.k8s.io/pause@sha256:{new string('a', 64)}";
            reply.Grants = new GrantCounts { None = 2, WithoutGrant = { "reg.test/app", "registry.k8s.io/pause" } };
        });

        NodeStatusReport.Of(Seen(report), null, s_now).Grants!.WithoutGrant.ShouldBe(["reg.test/app"]);
    }

    [Theory]
    [InlineData(0, null)]
    [InlineData(7, 7)]
    [InlineData(12_345, 12_300)]
    [InlineData(long.MaxValue, int.MaxValue)]
    public void Refused_requests_are_a_rounded_counter(long refused, int? expected)
    {
        var status = NodeStatusReport.Of(Seen(Report(reply => reply.RefusedRequests = refused)), null, s_now);

        status.RefusedRequests.ShouldBe(expected);
        NodeStatusReport.WithoutCounters(status).RefusedRequests.ShouldBeNull();
    }

    [Fact]
    public void The_check_of_cgroups_is_unset_unless_the_agent_reports_it()
    {
        NodeStatusReport.Of(Seen(Report(_ => { })), null, s_now).Agent!.ChecksCgroup.ShouldBeNull();
        NodeStatusReport.Of(Seen(Report(reply => reply.ChecksCgroup = false)), null, s_now).Agent!.ChecksCgroup.ShouldBe(false);
    }

    [Fact]
    public void A_node_alone_is_ready() =>
        Reasons(Seen(Report(reply => reply.Overlay.Alive = 1)) with { IsOnlyAgent = true }).ShouldContain("Ready=True/Mirroring");

    [Fact]
    public void A_node_alone_among_others_is_not() => Reasons(Seen(Report(reply => reply.Overlay.Alive = 1))).ShouldContain("Ready=False/NoPeers");

    [Fact]
    public void A_node_whose_peers_respond_only_over_TCP_is_ready()
    {
        var seen = Seen(Report(reply => reply.Overlay.TcpOnly = 1));

        Reasons(seen).ShouldContain("Ready=True/Mirroring");
    }

    [Fact]
    public void A_node_that_cannot_reach_some_peers_names_them_and_stays_ready()
    {
        var seen = Seen(Report(reply => reply.UnreachablePeers.Add("node-7")));

        Reasons(seen).ShouldMatch("Ready=True/Mirroring .*PeersReachable=True/SomePeersUnreachable");
        Conditions(seen).Single(condition => condition.Type == "PeersReachable").Message.ShouldContain("cannot reach node-7");
    }

    [Theory]
    [InlineData(true, Crds.RegistryState.Mirrored)]
    [InlineData(false, Crds.RegistryState.NotMirrored)]
    public void An_inspected_node_shows_whether_containerd_still_asks_the_agent(bool isNamed, Crds.RegistryState expected)
    {
        var report = Report(reply => reply.Registries[0] = new() { Host = "_default", State = "NotWritten", IsNamedByOthers = isNamed });

        NodeStatusReport.Of(Seen(report), null, s_now).Registries.ShouldHaveSingleItem().State.ShouldBe(expected);
    }

    [Fact]
    public void A_firewall_for_UDP_is_named()
    {
        var seen = Seen(Report(reply => reply.Overlay.UdpBlocked.Add("node-7")));
        Reasons(seen).ShouldContain("Ready=False/UdpBlocked");
        Conditions(seen).Single(condition => condition.Type == "PeersReachable").Message.ShouldContain("node-7");
    }

    [Theory]
    [InlineData(false, "Ready=True/Mirroring .*PeersReachable=True/TcpLimitReached")]
    [InlineData(true, "Ready=False/UdpBlocked")]
    public void The_limit_on_tunnels_is_a_warning_while_most_peers_have_one(bool cutsOffMost, string expected)
    {
        var seen = Seen(Report(reply =>
        {
            reply.Address = "[fd00::1]:30001";
            reply.TunnelLimit = new TunnelLimit { MaxPeers = 128, CutsOffMost = cutsOffMost };
        }));

        Reasons(seen).ShouldMatch(expected);
        Conditions(seen).Single(condition => condition.Type == "PeersReachable").Message.ShouldMatch("128 peers.*Open UDP 30001 ");
    }

    [Fact]
    public void A_peer_that_cannot_use_a_tunnel_stays_a_failure_beyond_the_limit() => Reasons(Seen(Report(reply =>
    {
        reply.TunnelLimit = new TunnelLimit { MaxPeers = 128 };
        reply.Overlay.UdpBlocked.Add("node-7");
    }))).ShouldContain("Ready=False/UdpBlocked");

    [Fact]
    public void An_agent_that_does_not_serve_yet_says_why()
    {
        var seen = Seen(Report(reply => reply.NotReady = "containerd is not reachable"));
        Reasons(seen).ShouldContain("Ready=False/AgentNotReady");
        Conditions(seen)[0].Message.ShouldContain("containerd is not reachable");
    }

    [Fact]
    public void Hosts_that_cannot_be_written_are_told() => Reasons(Seen(Report(reply =>
    {
        reply.Registries[0].State = "Failed";
        reply.Registries[0].Message = "disk full";
    }))).ShouldContain("Ready=False/HostsFailed");

    [Fact]
    public void Reverted_hosts_files_are_reported_with_the_agents_explanation()
    {
        var ready = Conditions(Seen(Report(reply => (reply.Registries[0].State, reply.Registries[0].Message) = ("Reverted", "why"))))[0];

        (ready.Status, ready.Reason, ready.Message).ShouldBe(("False", "HostsReverted", "why"));
    }

    [Fact]
    public void An_agent_that_was_never_asked_is_unknown() => Reasons(Seen(null)).ShouldStartWith("Ready=Unknown/NotAsked");

    [Fact]
    public void One_that_never_answered_says_what_its_pod_says()
    {
        var pod = new Pod { Status = new PodStatus { ContainerStatuses = [new ContainerStatus { State = new ContainerState { Waiting = new ContainerWaiting { Reason = "ImagePullBackOff" } } }] } };
        var seen = Seen(new AgentReport { UnreachableSince = s_now, Error = "refused" }) with { Pod = pod };
        Reasons(seen).ShouldContain("AgentReachable=False/NotStarted");
        Conditions(seen).Single(condition => condition.Type == "AgentReachable").Message.ShouldContain("ImagePullBackOff");
    }

    [Theory]
    [InlineData("Error", "level=info msg=Starting\npeili-agent: /var/lib/peili is full.\n", ": peili-agent: /var/lib/peili is full.")]
    [InlineData("OOMKilled", "level=info msg=Starting\n", "raise resources.limits.memory")]
    [InlineData("StartError", "exec format error", "the container runtime cannot start it: exec format error")]
    public void An_agent_that_cannot_start_is_reported_with_the_cause(string reason, string log, string expected)
    {
        var container = new ContainerStatus
        {
            State = new ContainerState { Waiting = new ContainerWaiting { Reason = "CrashLoopBackOff" } },
            LastState = new ContainerState { Terminated = new ContainerTerminated { ExitCode = 1, Reason = reason, Message = log } },
        };
        var pod = new Pod { Status = new PodStatus { ContainerStatuses = [container] } };
        var seen = Seen(new AgentReport { UnreachableSince = s_now }) with { Pod = pod };

        Conditions(seen)[0].Message.ShouldContain(expected);
    }

    [Theory]
    [InlineData("Alive", "its TCP port may be closed to them too", true)]
    [InlineData("Alive", "still report it as alive")]
    [InlineData("Dead", "report it as dead")]
    [InlineData(null, "No other agent has seen it")]
    public void An_unreachable_one_says_how_its_peers_see_it(string? state, string expected, bool mayBeFirewalled = false)
    {
        var report = Report(_ => { }) with { UnreachableSince = s_now, Error = "refused", MayBeFirewalled = mayBeFirewalled };
        var seen = Seen(report) with { Member = state is null ? null : new Member { State = state } };
        Conditions(seen).Single(condition => condition.Type == "AgentReachable").Message.ShouldContain(expected);
    }

    [Fact]
    public void An_operator_that_starts_anew_says_since_when_the_one_before_it_saw_an_agent_unreachable()
    {
        var well = NodeStatusReport.Of(Seen(Report(_ => { })), null, s_now);
        var lost = NodeStatusReport.Of(Seen(Report(_ => { }) with { UnreachableSince = s_now.AddMinutes(1), Error = "refused" }), well, s_now.AddMinutes(2));
        var anew = NodeStatusReport.Of(Seen(new AgentReport { UnreachableSince = s_now.AddHours(1), Error = "refused" }), lost, s_now.AddHours(1));
        var reachable = anew.Conditions.Single(condition => condition.Type == "AgentReachable");
        (reachable.Reason, reachable.LastTransitionTime).ShouldBe(("Unreachable", s_now.AddMinutes(1)));
        reachable.Message.ShouldContain("since 2026-11-21T12:01:00Z");
        anew.Conditions.ShouldBe(lost.Conditions);
    }

    [Theory]
    [InlineData("")]
    [InlineData("write a", "write a")]
    [InlineData("write a (and 2 more)", "write a", "write b", "write c")]
    public void Pending_changes_are_summarized_for_their_column(string summary, params string[] changes)
    {
        var seen = Seen(Report(reply => reply.PendingChanges.AddRange(changes)));

        NodeStatusReport.Of(seen, null, s_now).PendingSummary.ShouldBe(summary);
    }

    [Fact]
    public void A_finding_is_the_reason_and_its_remedy_the_message()
    {
        var seen = Seen(Report(reply =>
        {
            reply.Check.Verdict = "NeedsConfiguration";
            reply.Check.Findings.Add(new CheckFinding { Reason = "ConfigPathUnset", Severity = "Error", Message = "config_path is not set.", Remedy = "Set it." });
        }));
        Reasons(seen).ShouldContain("Ready=False/ConfigPathUnset");
        Conditions(seen)[0].Message.ShouldBe("config_path is not set.\nSet it.");
    }

    [Fact]
    public void A_transition_time_stays_until_the_status_flips()
    {
        var first = NodeStatusReport.Of(Seen(Report(_ => { })), null, s_now);
        NodeStatusReport.Of(Seen(Report(reply => reply.Overlay.Alive = 9)), first, s_now.AddHours(1)).Conditions.ShouldAllBe(condition => condition.LastTransitionTime == s_now);
        NodeStatusReport.Of(Seen(Report(reply => reply.NotReady = "x")), first, s_now.AddHours(1)).Conditions.Single(condition => condition.Type == "Ready").LastTransitionTime.ShouldBe(s_now.AddHours(1));
    }

    [Fact]
    public void What_an_unreachable_agent_said_last_stays()
    {
        var first = NodeStatusReport.Of(Seen(Report(reply => reply.Check.Verdict = "NeedsConfiguration")), null, s_now);
        var later = NodeStatusReport.Of(Seen(new AgentReport { UnreachableSince = s_now, Error = "refused" }), first, s_now);
        later.Verdict.ShouldBe(Verdict.NeedsConfiguration);
        later.Agent!.Ready.ShouldBeFalse();
        later.Overlay.ShouldBe(first.Overlay);
    }

    [Fact]
    public void Agent_that_is_not_ready_does_not_hide_the_plan()
    {
        var conditions = Conditions(Seen(Report(reply =>
        {
            reply.NotReady = "containerd does not report its content store";
            reply.Check.Verdict = "NeedsConfiguration";
            reply.Check.Findings.Add(new CheckFinding { Reason = "ConfigPathUnset", Severity = "Error", Message = "Unset." });
        })));

        conditions[0].Message.ShouldBe(conditions.Single(condition => condition.Type == "ContainerdCompatible").Message);
    }

    [Fact]
    public void Pod_that_is_replaced_is_not_blamed_on_a_firewall()
    {
        var seen = Seen(Report(_ => { }) with { UnreachableSince = s_now, Error = "a firewall rejects the connection" });

        Conditions(seen with { Pod = new() { Metadata = new() { DeletionTimestamp = s_now } } })[0].Message.ShouldNotContain("firewall");
        Conditions(seen with { Pod = new() { Metadata = new() { Name = "new" }, Status = new() { Phase = "Pending" } } })[0].Message
            .ShouldNotContain("firewall");
    }

    [Fact]
    public void Failing_pod_keeps_its_message_while_kubelet_retries()
    {
        var ended = new ContainerState { Terminated = new() { ExitCode = 1, Message = "peili-agent: the port is taken" } };
        MessageOf(Waiting("CrashLoopBackOff", "back-off 20s"), ended).ShouldBe(MessageOf(ended, ended));
        MessageOf(Waiting("ImagePullBackOff", "Back-off pulling image \"a\": ErrImagePull: not found"), null)
            .ShouldBe(MessageOf(Waiting("ErrImagePull", "not found"), null));

        static ContainerState Waiting(string reason, string message) => new() { Waiting = new() { Reason = reason, Message = message } };

        static string MessageOf(ContainerState state, ContainerState? last)
        {
            var pod = new Pod { Status = new() { ContainerStatuses = [new() { State = state, LastState = last }] } };
            return Conditions(Seen(new AgentReport { UnreachableSince = s_now }) with { Pod = pod })[0].Message;
        }
    }

    internal static NodeObservation Seen(AgentReport? report) => new(
        s_node, new NodeAssignment("default", s_flavor, []), report, new Member { State = "Alive" }, false, new Pod(), "privileged");

    [Fact]
    public void A_node_without_an_agent_pod_names_its_taint()
    {
        var tainted = s_node with { Spec = new NodeSpec { Taints = [new Taint { Key = "nvidia.com/gpu", Effect = "NoSchedule" }] } };

        var seen = Seen(new AgentReport { UnreachableSince = s_now, Error = "refused" }) with { Node = tainted, Pod = null };

        Conditions(seen)[0].Message.ShouldContain("spec.tolerations, they must allow the taint nvidia.com/gpu.");
    }

    [Theory]
    [InlineData(60)]
    [InlineData(70)]
    public void A_node_that_releases_layers_names_its_limit(int percent)
    {
        var seen = Seen(Report(reply => reply.LayerDiskFull = true)) with { KeepLayers = new KeepLayersSpec { ReleasePercent = percent } };

        var kept = Conditions(seen).Single(condition => condition.Reason == "DiskFull");

        kept.Message.ShouldContain($"spec.keepLayers.releasePercent is {percent}.");
    }

    private static AgentReport Report(Action<StatusReply> change)
    {
        var reply = new StatusReply
        {
            NodeName = "a",
            Check = new Check { Flavor = "kubeadm", Verdict = "Compatible", ContainerdVersion = "1.7.24" },
            Overlay = new OverlayCounts { Members = 3, Alive = 3 },
            RegistryAuth = "header",
        };
        reply.Registries.Add(new AgentApi.RegistryState { Host = "_default", State = "Mirrored" });
        change(reply);
        return new AgentReport { Reply = reply, AskedAt = s_now };
    }

    private static IReadOnlyList<Condition> Conditions(NodeObservation seen) => [.. NodeStatusReport.Of(seen, null, s_now).Conditions.OrderBy(condition => condition.Type == "Ready" ? 0 : 1)];

    private static string Reasons(NodeObservation seen) => string.Join(' ', Conditions(seen).Select(condition => $"{condition.Type}={condition.Status}/{condition.Reason}"));
}
