using System.Text.Json;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.Install;
using Peili.Kubernetes.Models;
using Peili.Terminal;
using static Peili.Kubectl.Tests.Support.Statuses;

namespace Peili.Kubectl.Tests.Features.Install;

public sealed class ObstacleTests
{
    [Theory]
    [InlineData(Verdict.Unknown)]
    [InlineData(Verdict.Unsupported)]
    [InlineData(Verdict.NeedsConfiguration)]
    public void Plan_ends_the_wait_and_is_printed_whole(Verdict verdict)
    {
        var rollout = RolloutOf(null, [NodeWithPlan("a", verdict)], PodOn("a", 5));
        var report = new TextReport(color: false, width: 80);

        Verdicts.Write(report, rollout, "peili-system", Now);

        Find(rollout).ShouldBe(Obstacle.Certain("a: The path is unset."));
        report.ToString().ShouldContain(Plan);
    }

    [Theory]
    [InlineData("NotStarted", 5, null, null, null)]
    [InlineData("NotStarted", 100, "ContainerCreating", null, null)]
    [InlineData("NotStarted", 100, "ImagePullBackOff", null, null)]
    [InlineData("HostsNotWritten", 100, null, null, null)]
    [InlineData("NotStarted", 100, null, null, "a: Check the firewall.")]
    [InlineData("HostsFailed", 5, null, null, "a: Check the firewall.")]
    [InlineData("NotStarted", 5, "CrashLoopBackOff", "RolloutStopped", "the agent of a does not run: exit status 1")]
    [InlineData("HostsNotWritten", 100, null, "ReferenceMissing", "Its cause.")]
    public void Only_a_fault_is_an_obstacle(string reason, int ageSeconds, string? waiting, string? degraded, string? cause) =>
        (Find(RolloutOf(degraded, [NodeOf("a", reason)], PodOn("a", ageSeconds, waiting)))?.Cause).ShouldBe(cause);

    [Theory]
    [InlineData(0, 60)]
    [InlineData(1, 60)]
    [InlineData(2, 15)]
    public void A_pod_that_has_ended_gets_the_time_for_a_restart_unless_it_keeps_ending(int restarts, int patienceSeconds)
    {
        var rollout = RolloutOf("RolloutStopped", [NodeOf("a", "NotStarted")], PodOn("a", 5, "CrashLoopBackOff", restarts));

        Find(rollout).ShouldNotBeNull().Patience.ShouldBe(TimeSpan.FromSeconds(patienceSeconds));
    }

    [Theory]
    [InlineData("FailedMount", "Pulling", 1, false)]
    [InlineData("FailedMount", "Pulling", 0, false)]
    [InlineData("FailedMount", "DNSConfigForming", 1, true)]
    [InlineData("FailedCreatePodSandBox", "Pulled", -1, true)]
    public void A_pod_that_is_being_created_is_an_obstacle_if_its_last_step_failed(string failure, string other, int later, bool isStuck)
    {
        var pod = PodOn("a", 30, "ContainerCreating");
        pod = pod with { Metadata = pod.Metadata with { Uid = "current" } };
        ApiObject[] events = [EventOf("current", failure, 5), EventOf("current", other, 5 + later), EventOf("former", "FailedMount", 9)];

        var rollout = RolloutOf(null, [NodeOf("a", "NotStarted")], pod) with { StartFailures = StartFailures.Find([pod], events) };

        Find(rollout).ShouldBe(isStuck ? Obstacle.Likely($"the agent of a does not start: {failure}: Why.") : null);
    }

    [Fact]
    public void Other_nodes_get_their_verdicts_first() =>
        Find(RolloutOf(null, [NodeWithPlan("a", Verdict.Unknown), NodeOf("b", "NotStarted")], PodOn("a", 5), PodOn("b", 5))).ShouldBeNull();

    [Fact]
    public async Task Lasting_obstacle_ends_the_wait_with_its_cause()
    {
        using var progress = Progress.Start();
        var waiting = new Steps(progress, TimeSpan.FromHours(1)).WaitAsync(
            _ => Task.FromResult<string?>("a"), TestContext.Current.CancellationToken, findObstacle: () => new("Why.", TimeSpan.Zero));

        (await Assert.ThrowsAsync<TimeoutException>(() => waiting)).Message.ShouldBe("stopped waiting: Why");
    }

    [Theory]
    [InlineData("""msg="Watch of the API server failed, retrying in 0.8 s: the \"api\" certificate is invalid." seconds=0.8""")]
    [InlineData("""{"Message":"Watch of the API server failed, retrying in 9.1 s: the \u0022api\u0022 certificate is invalid."}""")]
    public void Operator_that_cannot_connect_is_explained_by_its_log(string log) =>
        OperatorLog.FindConnectionFault(log).ShouldStartWith("cannot connect to the API server: the \"api\" certificate is invalid. Check");

    [Fact]
    public void Inspection_waits_briefly_for_peers_and_succeeds_without_them()
    {
        var mirror = RollingMirror() with { Spec = new() { Mode = MirrorMode.Inspect } };
        var rollout = RolloutOf(null, [NodeOf("a", "NoPeers")], PodOn("a", 5)) with { Mirrors = [mirror] };

        rollout.FindConnecting(Now).ShouldNotBeNull();
        rollout.FindConnecting(Now.AddMinutes(1)).ShouldBeNull();
        rollout.IsSuccess.ShouldBeTrue();
    }

    private static Rollout RolloutOf(string? degraded, NodeMirrorStatus[] nodes, params Pod[] pods) =>
        new([RollingMirror(degraded)], nodes, pods, new HashSet<string>());

    private static ApiObject EventOf(string podUid, string reason, int second) => new()
    {
        Unknown = JsonSerializer.Deserialize<Dictionary<string, JsonElement>>($$"""
            {"involvedObject": {"uid": "{{podUid}}"}, "type": "{{(reason is "Pulling" or "Pulled" ? "Normal" : "Warning")}}",
             "reason": "{{reason}}", "message": "Why.", "lastTimestamp": "2020-01-01T00:00:0{{second}}Z"}
            """),
    };

    private static Obstacle? Find(Rollout rollout) => RolloutObstacles.Find(rollout, Image, "1", Now);
}
