using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.PullApi;

/// <summary>What a holder says of a tag while its snapshot lags behind containerd.</summary>
[Tier(Tier.E2E)]
public sealed class LocalTagsTests
{
    private const string Held = "registry.test/team/app:1";
    private const string Unheld = "registry.test/team/app:2";

    [Theory]
    [InlineData(Held)]
    [InlineData(Unheld)]
    public async Task An_image_that_has_just_come_is_complete_for_peers_and_for_the_node_itself(string name)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await StartLaggingAsync(containerd);
        var image = TestImage.Create(name, layers: 3);

        await containerd.ImportAsync(image);

        var version = (await AskAsync(agent, name)).ShouldNotBeNull();
        version.Digest.ShouldBe(image.Target);
        version.Completeness.ShouldBe(ImageCompleteness.Complete);
        version.HasTime.ShouldBeTrue();
        var question = new TagQuestion(ContentRequest.Parse(name)!, Platform.Node.Architecture);
        var own = (await agent.Services.GetRequiredService<ITagHolders>().ReadOwnAsync(question)).ShouldNotBeNull();
        own.Digest.ShouldBe(image.Target);
        own.HeaderValue.ShouldBe(version.HeaderValue);
        (await agent.LocateAsync(name)).Holders.ShouldHaveSingleItem().Digest.ShouldBe(image.Target.ToString());
        SnapshotOf(agent).Contains(image.Target).ShouldBeFalse();
    }

    [Fact]
    public async Task A_tag_that_has_just_gone_is_absent()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await StartLaggingAsync(containerd);

        await containerd.CtrAsync("images", "rm", Held);

        (await AskAsync(agent, Held)).ShouldBeNull();
    }

    [Fact]
    public async Task A_layer_that_only_another_namespace_has_does_not_count()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await StartLaggingAsync(containerd);
        var image = TestImage.Create(Unheld, layers: 3);

        await containerd.ImportAsync(image, "theirs");
        await containerd.ImportAsync(image);
        await containerd.CtrAsync("content", "rm", image.Layers[^1].ToString());

        (await AskAsync(agent, Unheld)).ShouldNotBeNull().Completeness.ShouldBe(ImageCompleteness.Partial);
    }

    [Fact]
    public async Task A_new_tag_counts_for_the_filters()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await StartLaggingAsync(containerd, new Regex(":1$", RegexOptions.NonBacktracking));

        await containerd.CtrAsync("images", "tag", Held, Unheld);

        (await AskAsync(agent, Held)).ShouldBeNull();
        (await AskAsync(agent, Unheld)).ShouldNotBeNull();

        await containerd.CtrAsync("images", "tag", Held, "registry.test/other:1");

        (await agent.LocateAsync("registry.test/other:1")).Holders.ShouldHaveSingleItem().IsWithheld.ShouldBeTrue();
    }

    [Fact]
    public async Task Without_containerd_the_snapshot_answers_but_has_no_time()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await StartLaggingAsync(containerd);

        await containerd.KillAsync();

        var version = (await AskAsync(agent, Held)).ShouldNotBeNull();
        version.Digest.ShouldBe(SnapshotOf(agent).Targets[Held]);
        version.Completeness.ShouldBe(ImageCompleteness.Complete);
        version.HasTime.ShouldBeFalse();
    }

    /// <summary>The watcher's clock stands still, so it takes up one change, and then waits for ever to take up the next.</summary>
    private static async Task<TestAgent> StartLaggingAsync(ContainerdProcess containerd, params Regex[] filters)
    {
        await containerd.ImportAsync(TestImage.Create(Held));
        await containerd.CollectGarbageAsync();
        var watching = new ImageStoreWatcherOptions { TimeProvider = new FakeTimeProvider() };
        var agent = await TestAgent.StartInOverlayAsync(
            containerd, "holder", [], options => options with { Filters = filters }, services => services.AddSingleton(watching));
        await containerd.CtrAsync("images", "tag", Held, "registry.test/last-seen:1");
        await Eventually.IsTrueAsync(() => SnapshotOf(agent).Images == 2, "the watcher takes up the first change");
        return agent;
    }

    private static ImageStoreSnapshot SnapshotOf(TestAgent agent) => agent.Services.GetRequiredService<ImageStoreWatcher>().Current!;

    /// <summary>Asks as a peer does in an outage. Returns null if the agent lacks the tag.</summary>
    private static async Task<TagVersion?> AskAsync(TestAgent agent, string name)
    {
        using var client = await RawClient.ConnectAsync(agent.Peer);
        var header = $"{TagVersion.RequestHeader}: {Platform.Node.Architecture}";
        await client.SendAsync("HEAD", ContentRequest.Parse(name)!.PathAndQuery, header);
        var response = await client.ReadHeadAsync();
        return response.Status == 404
            ? null
            : TagVersion.Parse(Digest.Parse(response.Headers["Docker-Content-Digest"]), response.Headers[TagVersion.ResponseHeader]);
    }
}
