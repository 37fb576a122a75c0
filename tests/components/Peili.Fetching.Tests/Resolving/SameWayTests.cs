using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>The agent's answer counts only where containerd would get the same, and comes before containerd gives up.</summary>
public sealed class SameWayTests
{
    private const string Url = "https://registry.test";
    private const string Cache = "https://cache.test";

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public Task An_image_that_a_mirror_lacks_does_not_end_the_fast_way(bool isConfigurationKnown, int probes) =>
        new ResolutionScene(Cache, Url).RunAsync(async (scene, node, _) =>
        {
            node.Settings = isConfigurationKnown ? new ClientSettings("v2.1.4", [], []) : ClientSettings.Unknown;
            scene.First.Manifest = null;
            await node.PullAsync("team/rare");
            scene.First.Manifest = ScriptedHost.DigestOf(1);

            (await node.PullAsync("team/app")).Answer!.Descriptor.ShouldNotBeNull();

            node.Probes.ShouldBe(probes);
        });

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    public Task One_error_does_not_end_the_fast_way_and_two_in_a_row_do(int status) =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            await FailOnceAsync();
            (await node.PullAsync("team/app")).Answer!.Descriptor.ShouldNotBeNull();

            await FailOnceAsync();
            await FailOnceAsync();
            (await node.PullAsync("team/app")).Answer!.Descriptor.ShouldBeNull();

            async Task FailOnceAsync()
            {
                scene.Last.NextFailure = status;
                (await node.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Registry);
            }
        });

    [Theory]
    [InlineData("registry.test", false)]
    [InlineData("REGISTRY.test:443", false)]
    [InlineData("other.test", true)]
    public Task An_account_in_the_configuration_leaves_its_host_to_containerd(string host, bool isAskedByAgent) =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            node.Settings = new ClientSettings("v2.1.4", [], [host]);

            var resolution = await node.PullAsync("team/app");

            (resolution.Answer!.Descriptor is not null).ShouldBe(isAskedByAgent);
        });

    [Fact]
    public Task The_request_has_the_headers_of_the_configuration() => new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
    {
        node.Settings = new ClientSettings("v2.1.4", [new("X-Gate", "open")], []);

        await node.PullAsync("team/app");

        scene.Last.LastHeaders.ShouldContain("X-Gate: open");
        scene.Last.LastHeaders.ShouldContain("containerd/v2.1.4");
    });

    [Fact]
    public Task After_a_pull_that_ended_at_its_manifest_containerd_asks_until_it_gets_through() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            scene.Holding = Holding.None;
            scene.Last.ForContainerd = Reachability.Rejected;
            var first = await node.PullAsync("team/app");
            node.Services.GetRequiredService<RecentResolutions>().OnMiss(first.Content.At(ScriptedHost.DigestOf(1)));
            await RetryAsync();

            (await RetryAsync()).Answer!.Message.ShouldContain("connection refused");

            scene.Last.ForContainerd = Reachability.Open;
            await RetryAsync();
            (await RetryAsync()).Answer!.Descriptor.ShouldNotBeNull();

            async Task<Resolution> RetryAsync()
            {
                await scene.Clock.DelayAsync(TimeSpan.FromSeconds(10));
                return await node.PullAsync("team/app");
            }
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    public Task Silent_hosts_are_an_outage_before_the_deadline_however_many_they_are(int count)
    {
        string[] urls = [.. Enumerable.Range(1, count - 1).Select(number => $"https://cache{number}.test"), Url];
        return new ResolutionScene(urls).RunAsync(async (scene, node, _) =>
        {
            node.HasDeadline = true;
            await node.PullAsync("team/app");
            Array.ForEach(urls, url => scene.Find(new Uri(url)).Set(Reachability.Dropped));

            (await node.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Nodes);

            node.Waited.ShouldBeLessThan(ProbeTiming.AnswerTime);
        });
    }

    [Fact]
    public Task At_the_deadline_a_pull_is_left_to_containerd_if_a_host_has_responded() =>
        new ResolutionScene(Cache, "https://second.test", "https://third.test", Url).RunAsync(async (scene, node, _) =>
        {
            node.HasDeadline = true;
            scene.First.Manifest = null;
            scene.Find(new Uri("https://second.test")).Set(Reachability.Dropped);
            scene.Find(new Uri("https://third.test")).Set(Reachability.Dropped);
            scene.Last.Set(Reachability.Dropped);

            (await node.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Registry);

            node.Waited.ShouldBe(ProbeTiming.AnswerTime);
        });
}
