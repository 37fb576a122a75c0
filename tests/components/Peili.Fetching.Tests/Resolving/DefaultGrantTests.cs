using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd.Cri;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Mirror.Names.Resolving;
using Peili.NodeAgent.Mirror.Upstream;
using Peili.NodeAgent.Mirror.Upstream.Client;
using Peili.NodeAgent.Mirror.Upstream.Probes;

namespace Peili.Fetching.Tests.Resolving;

/// <summary>In an outage, a pull gets an image if the registry would have given it to that pull. No option lists anything.</summary>
public sealed class DefaultGrantTests
{
    private const string Url = "https://registry.test";
    private const string Private = "private/app";
    private const string Repository = $"{ResolutionScene.Registry}/{Private}";

    private static readonly PullCredentials s_owner = ScriptedHost.Owner;
    private static readonly PullCredentials s_daily = PullCredentials.Of("daily", "other");

    private static ProbeRequest Request => new(ResolutionScene.Registry, ContentRequest.Parse($"{Repository}:1")!.Path);

    [Fact]
    public Task Account_of_containerd_opens_a_repository_for_its_pool_only() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
        {
            node.Account = s_owner;
            await node.PullAsync(Private);
            scene.Last.Set(Reachability.Rejected);

            (await other.PullAsync(Private)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            await other.RestartAsync(options => options with { Pool = "gpu" });
            (await other.PullAsync(Private)).LacksGrant.ShouldBeTrue();
        });

    [Fact]
    public Task Account_of_containerd_is_found_without_a_pull_and_ends_with_its_refusal() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
        {
            node.Account = s_owner;
            var recorder = node.Services.GetRequiredService<GrantRecorder>();

            await recorder.CheckNodeAccountAsync(Request, CancellationToken.None);
            recorder.IsNodeAccountDue(scene.Grants[Repository], Request).ShouldBeFalse();
            (await PullInOutageAsync(scene, other)).Outcome.ShouldBe(ResolutionOutcome.Nodes);

            scene.Last.Password = "changed";
            await node.PullAsync(Private);
            (await PullInOutageAsync(scene, other)).LacksGrant.ShouldBeTrue();
        });

    [Fact]
    public Task Secret_that_came_with_the_nodes_header_counts_and_ends_in_its_pool_only() =>
        new ResolutionScene(Url) { ServerSettings = "[header]\nX-Gate = \"open\"\n" }.RunAsync(async (scene, node, other) =>
        {
            await other.RestartAsync(options => options with { Pool = "gpu" });
            await node.PullAsync(Private, s_owner);
            (await PullInOutageAsync(scene, other, s_owner)).LacksGrant.ShouldBeTrue();

            scene.Last.Failure = 403;
            await other.PullAsync(Private, s_owner);
            scene.Last.Failure = null;
            (await PullInOutageAsync(scene, node, s_owner)).Outcome.ShouldBe(ResolutionOutcome.Nodes);

            scene.Last.Failure = 403;
            await node.PullAsync(Private, s_owner);
            await scene.Clock.DelayAsync(TimeSpan.FromMinutes(2));
            (await PullInOutageAsync(scene, node, s_owner)).LacksGrant.ShouldBeTrue();
        });

    [Fact]
    public Task Containerd_without_credentials_is_not_asked() => new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
    {
        await node.PullAsync(Private, s_owner);
        var recorder = node.Services.GetRequiredService<GrantRecorder>();
        recorder.IsNodeAccountDue(scene.Grants[Repository], Request).ShouldBeTrue();

        node.Settings = new ClientSettings("2.1.0", [], AccountHosts: []);

        recorder.IsNodeAccountDue(scene.Grants[Repository], Request).ShouldBeFalse();
    });

    [Fact]
    public Task Provider_that_gives_no_token_keeps_its_grant() => new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
    {
        var pool = node.Services.GetRequiredService<PoolGrants>();
        await pool.RecordProviderAsync(Repository, isAccepted: true, CancellationToken.None);

        await node.PullAsync(Private);
        await scene.Clock.DelayAsync(TimeSpan.FromMinutes(2));

        (await PullInOutageAsync(scene, other)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
        await pool.RecordProviderAsync(Repository, isAccepted: false, CancellationToken.None);
        (await PullInOutageAsync(scene, other)).LacksGrant.ShouldBeTrue();
    });

    [Fact]
    public Task Quiet_secret_keeps_the_image_that_it_has_pulled_and_no_other() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
        {
            await node.PullAsync(Private, s_owner);
            await UseAnotherSecretAsync(scene, node, days: 40);

            var byTag = await PullInOutageAsync(scene, other, s_owner);
            byTag.Outcome.ShouldBe(ResolutionOutcome.Nodes);
            byTag.Content.Digest.ShouldBe(scene.HeldDigest);
            (await PullInOutageAsync(scene, other, s_owner, $"@{scene.HeldDigest}")).Outcome.ShouldBe(ResolutionOutcome.Nodes);
            (await PullInOutageAsync(scene, other)).LacksGrant.ShouldBeTrue();
            (await PullInOutageAsync(scene, other, s_owner, ":daily")).LacksGrant.ShouldBeTrue();

            scene.HeldDigest = ScriptedHost.DigestOf(2);
            (await PullInOutageAsync(scene, other, s_owner)).LacksGrant.ShouldBeTrue();
        });

    [Fact]
    public Task Refusal_ends_the_images_of_a_quiet_secret() => new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
    {
        await node.PullAsync(Private, s_owner);
        await UseAnotherSecretAsync(scene, node, days: 9);

        await node.PullAsync(Private, s_owner);

        (await PullInOutageAsync(scene, other, s_owner)).LacksGrant.ShouldBeTrue();
    });

    [Fact]
    public Task Secret_keeps_each_of_the_images_that_it_pulls_at_once() => new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
    {
        string[] tags = [":1", ":2", ":3"];
        await Task.WhenAll(tags.Select(tag => node.PullAsync(Private, s_owner, tag)));
        await UseAnotherSecretAsync(scene, node, days: 9);

        foreach (var tag in tags)
        {
            (await PullInOutageAsync(scene, other, s_owner, tag)).Outcome.ShouldBe(ResolutionOutcome.Nodes, tag);
        }
    });

    [Fact]
    public Task Secret_keeps_an_image_whose_digest_only_containerd_saw() => new ResolutionScene(Url).RunAsync(async (scene, node, other) =>
    {
        scene.Last.ForAgent = Reachability.Rejected;
        await node.PullAsync(Private, s_owner);
        var name = ContentRequest.Parse($"{Repository}:1")!;

        await node.Services.GetRequiredService<AwaitedImages>().OnArrivalAsync(name, scene.HeldDigest, CancellationToken.None);

        await UseAnotherSecretAsync(scene, node, days: 9);
        (await PullInOutageAsync(scene, other, s_owner)).Outcome.ShouldBe(ResolutionOutcome.Nodes);
    });

    /// <summary>With read-only hosts files, the agent learns of a registry only from the content that containerd stores.</summary>
    [Fact]
    public Task First_pull_from_a_registry_gets_its_grant_once_the_registry_is_known() =>
        new ResolutionScene(Url).RunAsync(async (scene, node, _) =>
        {
            scene.Holding = Holding.None;
            var resolution = new Resolution(ContentRequest.Parse($"new.test/{Private}:1")!, s_owner);
            await node.Services.GetRequiredService<Resolver>().ResolveAsync(resolution, CancellationToken.None);
            resolution.RecordDownload();
            await scene.Clock.DelayAsync(TimeSpan.FromSeconds(10));
            scene.Grants.ShouldBeEmpty();

            node.Services.GetRequiredService<KnownRegistries>().Add("new.test");
            await scene.Clock.DelayAsync(TimeSpan.FromSeconds(10));

            scene.Grants[$"new.test/{Private}"].HasCredentials().ShouldBeTrue();
        });

    [Fact]
    public Task Pull_that_only_Serve_admits_is_marked_for_the_holders() =>
        new ResolutionScene(Url) { PrivateImages = PrivateImages.Serve }.RunAsync(async (scene, node, other) =>
        {
            await node.PullAsync(Private, s_owner);

            (await PullInOutageAsync(scene, other)).Content.HasNoGrant.ShouldBeTrue();
            (await PullInOutageAsync(scene, other, s_owner)).Content.HasNoGrant.ShouldBeFalse();
        });

    /// <summary>The registry accepts only that secret from then on.</summary>
    private static async Task UseAnotherSecretAsync(ResolutionScene scene, ResolvingNode node, int days)
    {
        scene.Last.Password = s_daily.Secret;
        for (var day = 0; day < days; day++)
        {
            await scene.Clock.DelayAsync(TimeSpan.FromHours(25));
            await node.PullAsync(Private, s_daily, ":daily");
        }
    }

    private static async Task<Resolution> PullInOutageAsync(
        ResolutionScene scene, ResolvingNode node, PullCredentials? credentials = null, string reference = ":1")
    {
        scene.Last.Set(Reachability.Rejected);
        var resolution = await node.PullAsync(Private, credentials, reference);
        scene.Last.Set(Reachability.Open);
        await scene.Clock.DelayAsync(TimeSpan.FromMinutes(2));
        return resolution;
    }
}
