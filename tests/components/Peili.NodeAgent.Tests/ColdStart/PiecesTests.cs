using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.ColdStart;

/// <summary>containerd 2.1.0 to 2.1.4 with parallel fetching asks for later pieces of a layer where it got the first one, and nowhere else: a 404 ends its pull.</summary>
[Tier(Tier.E2E)]
public sealed class PiecesTests
{
    private const int Length = 6_000_000;
    private const int Piece = 4_000_000;

    [Theory]
    [InlineData("bytes=4000000-", Length - Piece)]
    [InlineData("bytes=4000000-4999999", 1_000_000)]
    public async Task A_piece_that_has_not_reached_the_cluster_yet_is_waited_for(string range, int length)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var other = await ContainerdProcess.StartAsync();
        await using var first = await TestAgent.StartInOverlayAsync(containerd, "first", []);
        await using var second = await TestAgent.StartInOverlayAsync(other, "second", [first.Peer]);
        using var source = ImitatedIngest.Open(first.Store, Length);
        source.Write(Length / 2);
        using var sink = new ImitatedIngest(second.Store, source.Content);
        sink.Open();
        await Eventually.IsTrueAsync(() => second.Services.GetRequiredService<ClusterOverlay>().Node?.FindMember("first") is not null, "they have met");

        // The first piece came from there.
        (await second.BeginSessionAsync(sink)).Follow(["first"]);
        using var client = await RawClient.ConnectAsync(second.Registry);
        await client.SendAsync("GET", $"/v2/team/app/blobs/{sink.Digest}?ns=registry.test", $"Range: {range}", "Connection: close");
        var answer = await client.ReadHeadAsync();
        answer.Status.ShouldBe(206);

        source.Write(Length - source.Written);
        await client.ReadBodyAsync(answer);

        answer.Body.ToArray().AsSpan().SequenceEqual(source.Content.AsSpan(Piece, length)).ShouldBeTrue();
    }

    [Fact]
    public async Task Only_the_first_piece_waits_for_a_parent_whose_disk_hangs()
    {
        const int length = 1_000_000;
        var blob = TestBlob.Random(Length);
        var disk = new HungDisk();
        await using var holder = FakePeer.Holding(blob);
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var other = await ContainerdProcess.StartAsync();
        await using var first = await TestAgent.StartInOverlayAsync(containerd, "first", [], replace: services => services.AddSingleton<IStartupFilter>(disk));
        await using var second = await TestAgent.StartInOverlayAsync(
            other, "second", [first.Peer], replace: services => services.AddSingleton<IPeerLocator>(new FixedLocator(holder.Peer)));
        using var sink = new ImitatedIngest(second.Store, blob.Bytes);
        sink.Open();
        await Eventually.IsTrueAsync(() => second.Services.GetRequiredService<ClusterOverlay>().Node?.FindMember("first") is not null, "they have met");
        (await second.BeginSessionAsync(sink)).Follow(["first"]);

        for (var offset = length; offset < Length; offset += length)
        {
            var answer = await RawClient.GetAsync(second.Registry, blob.Path, $"Range: bytes={offset}-{offset + length - 1}");

            answer.Status.ShouldBe(206);
            answer.Body.ToArray().AsSpan().SequenceEqual(blob.Bytes.AsSpan(offset, length)).ShouldBeTrue();
        }

        disk.Requests.ShouldBe(1);
    }

    [Fact]
    public async Task A_node_without_a_parent_left_goes_upstream_before_those_below_it_give_up()
    {
        var wait = TimeSpan.FromSeconds(20);
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(401));
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartInOverlayAsync(containerd, "second", [], options => options with { Relay = options.Relay with { Wait = wait } });
        var registry = $"{upstream.Address}";
        await Eventually.IsTrueAsync(() => agent.Services.GetRequiredService<RegistryHealth>()
            .IsUpAsync(registry, null, CancellationToken.None), "upstream answers");
        using var sink = ImitatedIngest.Open(agent.Store, Length);

        // Before the first byte: the agent takes an ingest that grows without a session for a download from upstream.
        await agent.BeginSessionAsync(sink);
        sink.Write(Piece);
        var session = await agent.BeginSessionAsync(sink);
        session.Follow(["gone"]);

        var answer = await RawClient.GetAsync(agent.Registry, $"/v2/team/app/blobs/{sink.Digest}?ns={registry}", $"Range: bytes={Piece}-");

        answer.Body.Length.ShouldBe(0);
        session.IsOrigin.ShouldBeTrue();
        agent.Pulls.List().ShouldHaveSingleItem().LostSeconds.ShouldBeLessThan(wait.TotalSeconds / 2);
    }

    /// <summary>Fault injection: an agent that lives in the overlay, and answers no request for a blob.</summary>
    private sealed class HungDisk : IStartupFilter
    {
        private int _requests;

        public int Requests => Volatile.Read(ref _requests);

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => agent =>
        {
            agent.Use(async (http, rest) =>
            {
                if (http.Request.Path.Value!.Contains("/blobs/", StringComparison.Ordinal))
                {
                    Interlocked.Increment(ref _requests);
                    await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    return;
                }

                await rest(http);
            });
            next(agent);
        };
    }
}
