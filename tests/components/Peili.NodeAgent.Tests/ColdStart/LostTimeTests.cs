using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.ColdStart;

/// <summary>Ways in which the blobs of one image each lost time anew.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class LostTimeTests(Nodes nodes)
{
    [Fact]
    public async Task A_holder_that_failed_for_another_blob_is_not_waited_for_while_upstream_answers()
    {
        var outage = new Outage();
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(401));
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var first = await TestAgent.StartInOverlayAsync(await nodes.HoldingAsync(), "first", [], replace: services => services.AddSingleton<IStartupFilter>(outage));
        await using var second = await TestAgent.StartInOverlayAsync(containerd, "second", [first.Peer]);
        var path = $"/v2/team/app/blobs/{nodes.Layer}?ns={upstream.Address}";
        await second.PullAsync(path);
        await Eventually.IsTrueAsync(() => second.Services.GetRequiredService<RegistryHealth>()
            .IsUpAsync($"{upstream.Address}", null, CancellationToken.None), "upstream answers");
        outage.HasBegun = true;
        second.Services.GetRequiredService<ClusterOverlay>().Node!.ReportFailure("first");
        using var ingest = new ImitatedIngest(second.Store, nodes.Image.Blobs[nodes.Layer]);
        ingest.Open();

        (await RawClient.GetAsync(second.Registry, path)).Status.ShouldBe(404);

        second.Services.GetRequiredService<BlobSessions>().IsShared.ShouldBeFalse("a tracker made it the child of a node that it avoids");
    }

    [Fact]
    public async Task A_holder_that_hangs_leaves_the_time_to_ask_another_one()
    {
        var wait = TimeSpan.FromSeconds(20);
        var hang = new FirstHangs();
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var first = await TestAgent.StartInOverlayAsync(await nodes.HoldingAsync(), "first", [], replace: services => services.AddSingleton<IStartupFilter>(hang));
        await using var second = await TestAgent.StartInOverlayAsync(await nodes.HoldingAsync(), "second", [first.Peer], replace: services => services.AddSingleton<IStartupFilter>(hang));
        await using var third = await TestAgent.StartInOverlayAsync(containerd, "third", [first.Peer, second.Peer], options => options with { Relay = options.Relay with { Wait = wait } });
        foreach (var (agent, others) in new[] { (first, 1), (second, 1), (third, 2) })
        {
            await Eventually.IsTrueAsync(
                async () => agent.Services.GetRequiredService<ClusterOverlay>().Node is { } node
                    && (await node.LookupAsync(AnnouncedKeys.Of(nodes.Layer), CancellationToken.None)).Candidates.Count >= others,
                "both holders are known");
        }

        using var ingest = new ImitatedIngest(third.Store, nodes.Image.Blobs[nodes.Layer]);
        ingest.Open();

        (await RawClient.GetAsync(third.Registry, $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test")).Status.ShouldBe(200);

        third.Pulls.List().ShouldHaveSingleItem().LostSeconds.ShouldBeLessThan(wait.TotalSeconds / 2);
    }

    [Fact]
    public Task A_blob_that_containerd_asks_for_again_counts_once_in_the_record() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Small);
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(blob);

        await scenario.IsNotFoundAsync(blob.Path);
        await scenario.IsNotFoundAsync(blob.Path, "Range: bytes=1000-");

        scenario.Agent.Pulls.List().ShouldHaveSingleItem().DescribeReasons().ShouldBe("NotInCluster: 1");
    });

    /// <summary>Fault injection: the first request for a blob gets no answer, at whichever agent.</summary>
    private sealed class FirstHangs : IStartupFilter
    {
        private int _requests;

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => agent =>
        {
            agent.MapWhen(
                http => http.Request.Path.Value!.Contains("/blobs/", StringComparison.Ordinal) && Interlocked.Increment(ref _requests) == 1,
                hung => hung.Run(async http => await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing)));
            next(agent);
        };
    }

    /// <summary>Fault injection: an agent that lives in the overlay, and resets every request.</summary>
    private sealed class Outage : IStartupFilter
    {
        public bool HasBegun { get; set; }

        public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => agent =>
        {
            agent.MapWhen(_ => HasBegun, broken => broken.Run(http => Task.Run(http.Abort, CancellationToken.None)));
            next(agent);
        };
    }
}
