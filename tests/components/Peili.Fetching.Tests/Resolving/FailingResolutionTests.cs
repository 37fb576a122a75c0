using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>An outage lets the nodes serve, and a refusal never becomes one.</summary>
public sealed class FailingResolutionTests
{
    private const string Url = "https://registry.test";
    private const string Company = "https://company.test";
    private const string Private = "private/app";

    private static readonly PullCredentials s_owner = ScriptedHost.Owner;
    private static readonly PullCredentials s_wrong = PullCredentials.Of("owner", "wrong");

    [Fact]
    public Task A_silent_registry_is_waited_for_once_and_within_containerds_patience() =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, _) =>
        {
            await node.PullAsync("team/app");
            scene.Last.Set(Reachability.Dropped);

            (await node.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            node.Waited.TotalSeconds.ShouldBeInRange(28, 29.5);

            await scene.Clock.DelayAsync(TimeSpan.FromMinutes(1));
            (await node.PullAsync("team/other")).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            node.Waited.TotalSeconds.ShouldBeLessThanOrEqualTo(1);
        });

    [Fact]
    public Task A_new_image_does_not_wait_long_for_a_silent_registry() => new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
    {
        await node.PullAsync("team/app");
        scene.Holding = Holding.None;
        scene.Last.Set(Reachability.Dropped);

        (await node.PullAsync("team/new")).Outcome.ShouldBe(ResolutionOutcome.NotHeld);
        node.Waited.ShouldBeLessThanOrEqualTo(ProbeTiming.Quiet + ProbeTiming.Suspicion);
    });

    [Theory]
    [InlineData(Reachability.Rejected)]
    [InlineData(Reachability.Dropped)]
    public Task A_refusal_stands_in_front_of_a_host_that_never_worked(Reachability fault) =>
        ResolutionScene.WithoutGrants(Company, Url).RunAsync(async (scene, node, other) =>
        {
            scene.Last.Set(fault);
            (await other.PullAsync(Private)).Outcome.ShouldBe(ResolutionOutcome.Registry);
            await node.PullAsync(Private, s_owner);

            (await node.PullAsync(Private, s_wrong)).Outcome.ShouldBe(ResolutionOutcome.Registry);

            // Some registries hide a repository behind 404.
            scene.First.Manifest = null;
            (await other.PullAsync(Private, s_owner)).Outcome.ShouldBe(ResolutionOutcome.Registry);
            node.Services.GetRequiredService<RegistryHealth>().Snapshot().ShouldAllBe(status => status.IsUp);
        });

    [Fact]
    public Task A_handshake_that_fails_only_for_the_agent_does_not_replace_a_refusal() =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, _) =>
        {
            scene.Last.ForAgent = Reachability.BadHandshake;
            scene.Last.HasTentativeProbes = true;

            (await node.PullAsync(Private)).Outcome.ShouldBe(ResolutionOutcome.Registry);
        });

    [Fact]
    public Task An_imported_image_is_served_behind_a_working_registry_and_a_firewall_that_is_waited_for_once() =>
        ResolutionScene.WithoutGrants(Company, Url).RunAsync(async (scene, node, _) =>
        {
            scene.Last.Set(Reachability.Dropped);
            await node.PullAsync("team/app");
            scene.First.Manifest = null;

            (await node.PullAsync("team/imported")).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await node.PullAsync("team/imported")).Outcome.ShouldBe(ResolutionOutcome.Nodes);

            node.Waited.TotalSeconds.ShouldBeLessThan(5);
            node.Services.GetRequiredService<RegistryHealth>().Snapshot().ShouldHaveSingleItem().IsUp.ShouldBeTrue();
        });

    [Fact]
    public Task A_registry_that_has_worked_has_an_outage_behind_a_refusing_cache_also_after_a_restart_and_on_another_node() =>
        ResolutionScene.WithoutGrants(Company, Url).RunAsync(async (scene, node, other) =>
        {
            scene.First.RefusesAll = true;
            await node.PullAsync("team/app");
            await node.RestartAsync();
            scene.Last.Set(Reachability.Rejected);

            (await node.PullAsync("team/other")).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await other.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Nodes);
        });

    [Fact]
    public Task A_host_that_never_had_the_repository_removes_no_grant_while_the_usual_host_fails() =>
        new ResolutionScene(Company, Url).RunAsync(async (scene, node, _) =>
        {
            scene.Last.RefusesAll = true;
            await node.PullAsync(Private, s_owner);
            scene.First.Failure = 503;

            await node.PullAsync(Private, s_owner);

            scene.Grants[$"registry.test/{Private}"].HasCredentials().ShouldBeTrue();
        });

    [Fact]
    public Task The_lockout_of_a_wrong_password_is_no_outage_on_any_node() =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, other) =>
    {
        scene.Last.MaxFailedLogins = 2;
        await node.PullAsync(Private, s_wrong);
        await scene.Clock.DelayAsync(TimeSpan.FromMinutes(2));

        (await node.PullAsync(Private, s_wrong)).Answer!.ShouldSatisfyAllConditions(
            answer => answer.Status.ShouldBe(429), answer => answer.IsOutage.ShouldBeFalse());
        (await node.PullAsync("private/second", PullCredentials.Of("owner", "guess"))).Outcome.ShouldBe(ResolutionOutcome.Registry);
        (await other.PullAsync("private/third", s_wrong)).Outcome.ShouldBe(ResolutionOutcome.Registry);
    });

    [Fact]
    public Task A_limit_behind_the_login_is_an_outage_unless_it_follows_a_refusal() =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, other) =>
        {
            await node.PullAsync(Private, s_owner);
            await node.PullAsync("private/guessed", s_wrong);
            scene.Last.Failure = 429;

            (await node.PullAsync(Private, s_owner)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await other.PullAsync("private/ungranted", s_owner)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await other.PullAsync("private/guessed", s_owner)).Outcome.ShouldBe(ResolutionOutcome.Registry);
        });

    [Fact]
    public Task A_token_in_use_outlives_the_passwords_of_many_jobs() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
        {
            await node.PullAsync(Private, s_owner);
            for (var job = 0; job < 3 * GrantLists.MaxGrants; job++)
            {
                scene.Last.Password = $"job{job}";
                await node.PullAsync(Private, PullCredentials.Of("ci", scene.Last.Password));
            }

            scene.Last.Set(Reachability.Rejected);

            (await other.PullAsync(Private, s_owner)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await other.PullAsync(Private, s_wrong)).Outcome.ShouldBe(ResolutionOutcome.Registry);
        });

    [Fact]
    public Task A_refused_password_is_presented_once_a_minute() => new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
    {
        // containerd's login is a POST, and a GET after its 401.
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => node.PullAsync(Private, s_wrong)));
        await scene.Clock.DelayAsync(TimeSpan.FromSeconds(50));
        (await node.PullAsync(Private, s_wrong)).Answer!.IsDenied.ShouldBeTrue();
        scene.Last.Requests.Count(request => request.HasPassword).ShouldBe(2);

        await scene.Clock.DelayAsync(TimeSpan.FromSeconds(10));
        await node.PullAsync(Private, s_wrong);

        scene.Last.Requests.Count(request => request.HasPassword).ShouldBe(4);
    });

    [Fact]
    public Task A_blocked_tag_does_not_refuse_the_other_tags_of_its_repository() =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, _) =>
        {
            scene.Last.Failure = 403;
            await node.PullAsync(Private, s_owner, ":blocked");
            scene.Last.Set(Reachability.Rejected);

            (await node.PullAsync(Private, s_owner)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await node.PullAsync(Private, s_owner, ":blocked")).Outcome.ShouldBe(ResolutionOutcome.Registry);
        });

    [Fact]
    public Task A_request_for_the_password_does_not_end_an_outage_behind_the_login() =>
        ResolutionScene.WithoutGrants(Url).RunAsync(async (scene, node, _) =>
        {
            scene.Last.Failure = 429;

            (await node.PullAsync(Private, s_owner)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await node.PullAsync(Private)).Outcome.ShouldBe(ResolutionOutcome.Registry);

            node.Services.GetRequiredService<RegistryHealth>().Snapshot().ShouldHaveSingleItem().IsUp.ShouldBeFalse();
        });
}
