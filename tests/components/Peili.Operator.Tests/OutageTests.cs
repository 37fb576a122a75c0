using Peili.AgentApi;
using Peili.Crds;
using Peili.Operator.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Kubernetes;

namespace Peili.Operator.Tests;

/// <summary>An outage of an upstream registry reaches statuses and events, on a real API server.</summary>
public sealed class OutageTests(SharedControlPlane shared)
{
    private static readonly DateTimeOffset s_since = new(2026, 1, 2, 3, 4, 5, TimeSpan.Zero);

    [Fact]
    public async Task Outage_is_reported_at_once_and_node_statuses_follow_in_turns()
    {
        string[] nodes = ["a", "b", "c", "d"];
        await using var scene = await OperatorScene.StartAsync(shared);
        foreach (var node in nodes)
        {
            await scene.AddNodeAsync(node);
        }

        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await scene.ConditionAsync("UpstreamAvailable", "True");
        await Eventually.IsTrueAsync(
            async () => await CountAsync(status => status is { Overlay.Alive: 4, PodSecurity.Satisfied: true }) == 4,
            "statuses are settled");

        // No turn comes while the operator's clock stands still.
        scene.Time.Stop();
        Report(isDown: true);

        await Eventually.IsTrueAsync(async () => (await scene.MirrorAsync())!.Status!.Outages is [{ Nodes: 4 }], "all nodes are counted");
        (await scene.MirrorAsync())!.Status!.Outages[0].ShouldBe(
            new RegistryOutage { Host = "docker.io", Nodes = 4, Since = s_since, Reason = "RateLimited", Message = "a: 429" });
        (await scene.ConditionAsync("UpstreamAvailable", "False", reason: "UpstreamDown")).Message
            .ShouldStartWith("docker.io is down for 4 nodes since 2026-01-02T03:04:05Z: RateLimited.");
        await scene.ConditionAsync("Ready", "True");
        await scene.EventAsync("UpstreamDown", "default", "Warning");
        (await CountAsync(status => status.Upstreams.Count > 0)).ShouldBeLessThanOrEqualTo(1);

        scene.Time.Resume();
        await Eventually.IsTrueAsync(async () => await CountAsync(status => status.Upstreams.Count > 0) == 4, "every node has its turn");
        (await scene.StatusAsync("d"))!.Status!.Upstreams.ShouldBe(
            [new UpstreamStatus
            {
                Host = "docker.io", State = UpstreamState.Down, Since = s_since, Reason = "RateLimited", Message = "429",
            }]);

        Report(isDown: false);
        await scene.ConditionAsync("UpstreamAvailable", "True");
        await scene.EventAsync("UpstreamRecovered", "default");
        await Eventually.IsTrueAsync(async () =>
            await CountAsync(status => status.Upstreams is [{ State: UpstreamState.Up }]) == 4, "it is up");

        void Report(bool isDown)
        {
            var registry = new UpstreamRegistry { Host = "docker.io", Down = isDown, Since = s_since.ToUnixTimeMilliseconds() };
            (registry.Reason, registry.Message) = isDown ? ("RateLimited", "429") : ("", "");
            foreach (var agent in scene.Agents.All)
            {
                agent.Change(each => each.Differs = reply => reply.Upstreams.Add(registry));
            }
        }

        async Task<int> CountAsync(Func<NodeMirrorStatusStatus, bool> matches) =>
            (await Task.WhenAll(nodes.Select(scene.StatusAsync))).Count(node => node?.Status is { } status && matches(status));
    }

    [Fact]
    public async Task A_refusal_is_written_without_the_delay_of_counters()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var agent = await scene.AddNodeAsync("a");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        await Eventually.IsTrueAsync(
            async () => (await scene.StatusAsync("a"))?.Status is { Overlay.Alive: 1, PodSecurity.Satisfied: true }, "it is settled");

        scene.Time.Stop();
        agent.Change(each => each.Differs = reply => reply.Grants = new GrantCounts { RefusedImages = { "reg.test/app:1" } });
        scene.Time.Leap(TimeSpan.FromSeconds(5));

        await Eventually.IsTrueAsync(
            async () => (await scene.StatusAsync("a"))!.Status!.Grants?.RefusedImages is ["reg.test/app:1"], "the refusal is written");
    }

    [Fact]
    public async Task A_failing_registry_is_an_outage_unless_every_node_is_known_to_have_no_image_from_it()
    {
        await using var scene = await OperatorScene.StartAsync(shared);
        var empty = await scene.AddNodeAsync("empty");
        var other = await scene.AddNodeAsync("other");
        await scene.ApplyAsync("default");
        await scene.MirrorsAsync();
        empty.Change(each => each.Differs = reply =>
        {
            reply.ImageRegistries = new ImageRegistries();
            reply.Upstreams.Add(new UpstreamRegistry { Host = "Reg.test", Down = true, Reason = "Unreachable" });
        });

        // The other agent has not listed its images yet.
        await scene.ConditionAsync("UpstreamAvailable", "False");

        other.Change(each => each.Differs = reply => reply.ImageRegistries = new ImageRegistries { Hosts = { "docker.io" } });
        await scene.ConditionAsync("UpstreamAvailable", "True");
        (await scene.MirrorAsync())!.Status!.OutagesWithoutImages.ShouldHaveSingleItem().Host.ShouldBe("Reg.test");

        other.Change(each => each.Differs = reply => reply.ImageRegistries = new ImageRegistries { Hosts = { "reg.test" } });
        await scene.ConditionAsync("UpstreamAvailable", "False");
        (await scene.MirrorAsync())!.Status!.OutagesWithoutImages.ShouldBeEmpty();

        empty.IsUp = false;
        other.IsUp = false;
        scene.Time.Leap(TimeSpan.FromMinutes(1));
        await scene.ConditionAsync("UpstreamAvailable", "Unknown", reason: "NoAgentResponds");
    }
}
