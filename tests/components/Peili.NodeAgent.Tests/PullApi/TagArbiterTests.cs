using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.PullApi;
using Peili.NodeAgent.Tests.Support;
using Peili.Overlay;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.PullApi;

/// <summary>The choice of a tag's digest in a large cluster. The agents are real; the members that make it large are not.</summary>
[Tier(Tier.E2E)]
public sealed class TagArbiterTests(Nodes nodes) : IAsyncDisposable
{
    private const string Tag = "registry.test/team/moving:1";

    /// <summary>More than lookups find in one zone.</summary>
    private const int OldHolders = 12;

    private readonly FakeTimeProvider _time = new();
    private readonly List<TestAgent> _agents = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync() => await Task.WhenAll(_agents.Select(agent => agent.DisposeAsync().AsTask()));

    [Fact]
    public async Task The_newest_image_wins_from_another_zone_and_one_poll_serves_all_nodes_for_a_while()
    {
        var versions = Enumerable.Range(100, 3).Select(size => TestImage.Create(Tag, layers: 1, size)).ToArray();
        await using var many = await ContainerdProcess.StartAsync();
        await using var canary = await ContainerdProcess.StartAsync();
        await many.ImportAsync(versions[0]);
        await canary.ImportAsync(versions[1]);
        var first = await StartAsync(await nodes.EmptyAsync(), zone: "b");
        var second = await StartAsync(await nodes.EmptyAsync(), zone: "c");
        var holder = await StartAsync(canary, zone: "a");
        for (var count = 0; count < OldHolders; count++)
        {
            await StartAsync(many, zone: "b");
        }

        await WaitUntilAllListAsync(holders: OldHolders + 1);
        (await SelectAsync(first)).ShouldBe(versions[1].Target);

        await canary.ImportAsync(versions[2]);
        var store = holder.Services.GetRequiredService<ImageStoreWatcher>();
        await Eventually.IsTrueAsync(
            () => store.Current!.Targets[Tag] == versions[2].Target && versions[2].Blobs.Keys.All(store.Current.Contains),
            "the tag has moved");
        (await SelectAsync(second)).ShouldBe(versions[1].Target);

        _time.Advance(TimeSpan.FromSeconds(4));
        (await SelectAsync(second)).ShouldBe(versions[2].Target);
    }

    [Theory]
    [InlineData("name=registry.test/team/app:1&arch=amd64", HttpStatusCode.OK)]
    [InlineData("name=registry.test/team/app:1", HttpStatusCode.BadRequest)]
    [InlineData("name=registry.test/team/app:1&arch=a%0D%0Ab", HttpStatusCode.BadRequest)]
    [InlineData("name=registry.test/team/app:1&arch=amd64&wait=0", HttpStatusCode.OK)]
    [InlineData("name=registry.test/team/app:1&arch=amd64&wait=-1", HttpStatusCode.BadRequest)]
    [InlineData("name=%2F%2F&arch=amd64", HttpStatusCode.BadRequest)]
    public async Task A_request_needs_a_tag_and_an_architecture(string query, HttpStatusCode expected)
    {
        var agent = await StartAsync(await nodes.EmptyAsync(), zone: "a");

        using var response = await agent.Client.GetAsync(new Uri($"http://{agent.Peer}{TagArbiter.Path}?{query}"), Cancellation);

        response.StatusCode.ShouldBe(expected);
        TagArbiter.Parse(await response.Content.ReadAsByteArrayAsync(Cancellation)).ShouldBeNull();
    }

    private static async Task<Digest> SelectAsync(TestAgent agent) => await agent.Services.GetRequiredService<TagSelection>()
        .SelectAsync(ContentRequest.Parse(Tag)!, receivedAt: null, Cancellation).FirstAsync(Cancellation);

    /// <summary>Waits until all agents name the same trackers, and the first one lists every holder. Until then another one polls.</summary>
    private Task WaitUntilAllListAsync(int holders) => Eventually.IsTrueAsync(
        async () =>
        {
            var key = DirectoryKey.OfName(Tag);
            var members = _agents.ConvertAll(agent => agent.Services.GetRequiredService<ClusterOverlay>().Node!);
            var listings = await Task.WhenAll(members.Select(member => member.ListHoldersAsync(key, Cancellation)));
            var expected = members.Select((_, index) => index < 2 ? holders : holders - 1);
            return members.TrueForAll(member => member.GetMembers().All(other => other.Status == MemberStatus.Ready))
                && members.DistinctBy(member => string.Join(' ', member.GetTrackers(key))).Count() == 1
                && Array.TrueForAll(listings, listing => listing?.Tracker == members[0].GetTrackers(key)[0])
                && listings.Select(listing => listing is { IsSure: true, HasMore: false } ? listing.Holders.Count : 0).SequenceEqual(expected);
        },
        "the trackers list every holder");

    private async Task<TestAgent> StartAsync(ContainerdProcess containerd, string zone)
    {
        var agent = await TestAgent.StartInOverlayAsync(
            containerd,
            $"node-{_agents.Count}",
            _agents.Take(1).Select(seed => seed.Peer),
            options => options with { Zone = zone },
            services => services.AddMadeUpMembers()
                .AddSingleton(provider => ActivatorUtilities.CreateInstance<TagArbiter>(provider, _time)));
        _agents.Add(agent);
        return agent;
    }
}
