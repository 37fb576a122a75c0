using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>The agent's request replaces containerd's, and containerd probes only where that request settles nothing.</summary>
public sealed class HealthyResolutionTests
{
    private const string Url = "https://registry.test";

    private static readonly PullCredentials s_owner = ScriptedHost.Owner;

    [Theory]
    [InlineData(25)]
    [InlineData(4000)]
    public Task A_pull_costs_one_login_and_no_probe_however_late_the_answers_are(int milliseconds) =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            scene.Last.RoundTrip = TimeSpan.FromMilliseconds(milliseconds);

            var resolution = await node.PullAsync("team/app");

            resolution.Outcome.ShouldBe(ResolutionOutcome.Registry);
            resolution.Answer!.Descriptor.ShouldBe(new Descriptor(MediaTypes.OciIndex, ScriptedHost.DigestOf(1), 3));
            scene.Last.Requests.Select(request => request.Method).ShouldBe(["HEAD", "GET", "HEAD"]);
            node.Probes.ShouldBe(0);
            scene.Grants["registry.test/team/app"].IsPublic().ShouldBeTrue();
        });

    [Fact]
    public Task Only_the_clusters_first_pull_of_a_private_repository_adds_an_anonymous_check_and_a_slow_hash() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
        {
            await node.PullAsync("private/one", s_owner);
            await node.PullAsync("private/two", s_owner);
            scene.Last.Requests.Count.ShouldBe(2 * (3 + 3));

            await other.PullAsync("private/one", s_owner);
            await other.PullAsync("private/two", s_owner);

            scene.Last.Requests.Count.ShouldBe((2 * (3 + 3)) + (2 * 3));
            node.SlowHashes.ShouldBe(1 + 2);
            other.SlowHashes.ShouldBe(1);
        });

    [Fact]
    public Task No_answer_and_no_token_counts_for_the_next_pull() => new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
    {
        await node.PullAsync("private/app", s_owner);
        scene.Last.Manifest = ScriptedHost.DigestOf(2);
        (await node.PullAsync("private/app", s_owner)).Answer!.Digest.ShouldBe(ScriptedHost.DigestOf(2));

        scene.Last.Password = "rotated";

        (await node.PullAsync("private/app", s_owner)).Answer!.IsDenied.ShouldBeTrue();
        scene.Grants["registry.test/private/app"].HasCredentials().ShouldBeFalse();
    });

    [Fact]
    public Task The_manifest_of_the_platform_costs_one_request_with_the_pulls_token() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            var resolution = await node.PullAsync("private/app", s_owner);
            var check = node.Services.GetRequiredService<ManifestCheck>();
            var platform = resolution.Content.At(ScriptedHost.DigestOf(2));
            scene.Last.Requests.Clear();

            (await check.FindRefusalAsync(resolution.Content.At(ScriptedHost.DigestOf(1)), s_owner, CancellationToken.None)).ShouldBeNull();
            (await check.FindRefusalAsync(platform, s_owner, CancellationToken.None)).ShouldBeNull();

            scene.Last.Requests.ShouldHaveSingleItem();
            (await check.FindRefusalAsync(platform, PullCredentials.Of("owner", "wrong"), CancellationToken.None)).ShouldNotBeNull();
        });

    [Fact]
    public Task A_HEAD_without_a_digest_is_followed_by_containerds_GET() => new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
    {
        scene.Last.OmitsDigest = true;

        (await node.PullAsync("team/app")).Answer!.Digest.ShouldBe(Digest.Of(SHA256.HashData([1, 2, 3])));
        node.Probes.ShouldBe(0);
    });

    [Theory]
    [InlineData("http://registry.test", null, null)]
    [InlineData("http://10.0.0.1:5000", null, null)]
    [InlineData(Url, "http://tokens.test", null)]
    [InlineData(Url, null, "https://other.test")]
    public Task A_password_goes_neither_over_plain_HTTP_nor_along_a_redirect(string url, string? tokens, string? redirect) =>
        new ResolutionScene(url).RunAsync(async (scene, node, _) =>
        {
            scene.Last.Realm = $"{tokens ?? url}/token";
            scene.Last.RedirectsTo = redirect;

            var resolution = await node.PullAsync("private/app", s_owner);

            resolution.Answer!.Outcome.ShouldBe(HostOutcome.Found);
            resolution.Answer.Descriptor.ShouldBeNull();
            scene.Last.Requests.Concat(scene.Find(new Uri(tokens ?? redirect ?? url)).Requests)
                .ShouldNotContain(request => request.HasPassword);
            scene.Grants["registry.test/private/app"].HasCredentials().ShouldBeTrue();
        });

    [Theory]
    [InlineData(Reachability.Rejected)]
    [InlineData(Reachability.Dropped)]
    public Task The_agents_own_failure_is_no_outage_and_delays_only_the_first_pull(Reachability fault) =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            var hosts = node.Services.GetRequiredService<HostStates>();
            scene.Last.ForAgent = fault;
            (await node.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Registry);
            node.Waited.TotalSeconds.ShouldBeLessThan(1.5);
            hosts.ProbedHosts.ShouldHaveSingleItem().Value.ShouldBe(ProbeReason.Unreachable);

            await scene.Clock.DelayAsync(TimeSpan.FromMinutes(20));
            (await node.PullAsync("team/app")).Outcome.ShouldBe(ResolutionOutcome.Registry);
            node.Waited.ShouldBe(7 * scene.Last.RoundTrip);

            scene.Last.ForAgent = Reachability.Open;
            await scene.Clock.DelayAsync(TimeSpan.FromMinutes(1));
            await node.PullAsync("team/app");
            (await node.PullAsync("team/app")).Answer!.Descriptor.ShouldNotBeNull();
            hosts.ProbedHosts.ShouldBeEmpty();
        });

    [Fact]
    public Task With_the_nodes_own_account_a_new_image_waits_for_no_probe_unless_the_last_pull_failed() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            node.Account = s_owner;
            await node.PullAsync("private/held");
            node.Services.GetRequiredService<HostStates>().ProbedHosts.ShouldHaveSingleItem()
                .Value.ShouldBe(ProbeReason.NodeCredentials);
            scene.Holding = Holding.None;
            scene.Last.Password = "rotated";

            (await node.PullAsync("private/new")).Answer.ShouldBeNull();
            node.Waited.ShouldBe(TimeSpan.Zero);

            // kubelet's retry.
            await scene.Clock.DelayAsync(TimeSpan.FromSeconds(8));
            (await node.PullAsync("private/new")).Answer!.IsDenied.ShouldBeTrue();
        });

    [Fact]
    public Task Late_probes_share_one_check_of_their_host() =>
        new ResolutionScene("http://registry.test").RunAsync(async (scene, node, _) =>
    {
        scene.Last.RoundTrip = TimeSpan.FromMilliseconds(300);
        var repositories = Enumerable.Range(0, 20).Select(number => $"team/app{number}").ToList();
        var health = node.Services.GetRequiredService<RegistryHealth>();

        await Task.WhenAll(repositories.Select(repository =>
            health.AskAsync(new ProbeRequest(ResolutionScene.Registry, ContentRequest.Parse($"a.test/{repository}:1")!.Path), () => { })));

        node.Probes.ShouldBe(repositories.Count + 1);
    });

    [Fact]
    public Task A_later_host_does_not_answer_for_a_mirror_that_is_still_silent() =>
        new ResolutionScene("https://cache.test", Url).RunAsync(async (scene, node, _) =>
        {
            scene.First.Manifest = null;
            (await node.PullAsync("team/app")).Answer!.Descriptor.ShouldNotBeNull();

            scene.First.Set(Reachability.Dropped);

            (await node.PullAsync("team/app")).Answer!.Descriptor.ShouldBeNull();
            node.Waited.TotalSeconds.ShouldBeLessThan(1.5);
        });
}
