using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>The check for a public repository reveals no name to a host that containerd does not ask.</summary>
public sealed class AnonymousCheckTests
{
    private const string Cache = "https://cache.test";
    private const string Mirror = "https://mirror.test";
    private const string Hub = "https://registry.test";
    private const string Repository = "registry.test/team/app";

    private static ProbeRequest Request => new(ResolutionScene.Registry, ContentRequest.Parse($"{Repository}:1")!.Path);

    [Theory]
    [InlineData(401)]
    [InlineData(404)]
    [InlineData(429)]
    public Task Check_stops_at_the_mirror_that_served_the_pull(int status) =>
        new ResolutionScene(Mirror, Hub).RunAsync(async (scene, node, other) =>
        {
            scene.First.AnonymousFailure = status;

            await node.PullAsync("team/app", ScriptedHost.Owner);
            await CheckDailyAsync(other);

            scene.Last.Requests.ShouldBeEmpty();
            scene.Grants[Repository].HasCredentials().ShouldBeTrue();
        });

    [Theory]
    [InlineData(401, false)]
    [InlineData(null, true)]
    public Task Check_finds_the_host_of_a_pull_whose_answer_only_containerd_saw(int? status, bool isPublic) =>
        new ResolutionScene(Cache, Mirror, Hub).RunAsync(async (scene, node, _) =>
        {
            scene.First.Manifest = null;
            scene.Find(new Uri(Mirror)).AnonymousFailure = status;
            node.Account = ScriptedHost.Owner;

            await node.Services.GetRequiredService<GrantRecorder>().AcceptAsync(Request, answer: null, CancellationToken.None);

            scene.Last.Requests.ShouldBeEmpty();
            scene.Grants[Repository].IsPublic().ShouldBe(isPublic);
        });

    [Fact]
    public Task Image_from_before_the_agent_is_checked_at_the_first_host_only() =>
        new ResolutionScene(Mirror, Hub).RunAsync(async (scene, node, _) =>
        {
            scene.First.AnonymousFailure = 401;

            (await CheckDailyAsync(node)).IsDenied.ShouldBeTrue();

            scene.Last.Requests.ShouldBeEmpty();
        });

    [Fact]
    public Task Repository_that_becomes_private_on_its_mirror_loses_its_grant() =>
        new ResolutionScene(Mirror, Hub).RunAsync(async (scene, node, _) =>
        {
            await node.PullAsync("team/app");
            scene.First.AnonymousFailure = 401;

            await CheckDailyAsync(node);

            scene.Grants[Repository].IsPublic().ShouldBeFalse();
        });

    [Fact]
    public Task Login_of_a_mirror_does_not_revoke_the_grant_of_a_later_host() =>
        new ResolutionScene(Mirror, Hub).RunAsync(async (scene, node, _) =>
        {
            scene.First.AnonymousFailure = 401;
            await node.PullAsync("team/app");
            await scene.Clock.DelayAsync(TimeSpan.FromDays(2));
            scene.Last.Requests.Clear();

            await node.PullAsync("team/app", ScriptedHost.Owner, ":internal");

            scene.Last.Requests.ShouldBeEmpty();
            scene.Grants[Repository].IsPublic().ShouldBeTrue();
            (await CheckDailyAsync(node)).ServedBy.ShouldStartWith(Hub);
        });

    private static Task<HostAnswer> CheckDailyAsync(ResolvingNode node) =>
        node.Services.GetRequiredService<GrantRecorder>().CheckPublicAsync(Request, CancellationToken.None);
}
