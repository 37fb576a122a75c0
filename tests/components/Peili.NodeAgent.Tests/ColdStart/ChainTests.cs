using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.ColdStart;

/// <summary>Three agents fetch a large blob. The test writes their ingests, so that the second one can be late.</summary>
[Tier(Tier.E2E)]
public sealed class ChainTests
{
    private const int Length = 30_000_000;
    private const int Beginning = 500_000;

    [Theory]
    [InlineData(true, "first second")]
    [InlineData(false, "first")]
    public async Task A_node_keeps_its_place_below_a_late_parent_unless_that_stalls(bool catchesUp, string path)
    {
        await using var one = await ContainerdProcess.StartAsync();
        await using var two = await ContainerdProcess.StartAsync();
        await using var three = await ContainerdProcess.StartAsync();
        await using var first = await StartAsync(one, "first");
        await using var second = await StartAsync(two, "second", first);
        await using var third = await StartAsync(three, "third", first, second);
        TestAgent[] agents = [first, second, third];
        string[] names = ["first", "second", "third"];
        await Eventually.IsTrueAsync(
            () => agents.All(agent => names.Count(name => agent.Services.GetRequiredService<ClusterOverlay>().Node?.FindMember(name) is not null) == 2), "they have met");
        var blob = TestBlob.Random(Length);
        await Task.WhenAll(agents.Select(agent => agent.WaitForTrackersAsync(blob)));
        using var origin = await OpenAsync(first, blob);
        using var late = await OpenAsync(second, blob);
        using var last = await OpenAsync(third, blob);
        (await RawClient.GetAsync(first.Registry, blob.Path)).Status.ShouldBe(404);
        origin.Write(Beginning);
        using var lateClient = await RawClient.ConnectAsync(second.Registry);
        await lateClient.SendAsync("GET", blob.Path);
        (await lateClient.ReadHeadAsync()).Status.ShouldBe(200);

        using var client = await RawClient.ConnectAsync(third.Registry);
        await client.SendAsync("GET", blob.Path, "Connection: close");
        await Eventually.IsTrueAsync(() => SessionOf(third, blob)?.Role.Candidates is ["second", ..], "the tracker names its parent");
        late.Write(catchesUp ? Length : 0);
        origin.Write(Length - Beginning);
        var answer = await client.ReadHeadAsync();
        await client.ReadBodyAsync(answer);

        string.Join(' ', SessionOf(third, blob)!.Role.Path).ShouldBe(path);
        answer.Body.ToArray().AsSpan().SequenceEqual(blob.Bytes).ShouldBeTrue();
    }

    private static Task<TestAgent> StartAsync(ContainerdProcess containerd, string name, params TestAgent[] seeds) => TestAgent.StartInOverlayAsync(
        containerd, name, seeds.Select(seed => seed.Peer), options => options with { Relay = options.Relay with { Wait = TimeSpan.FromSeconds(20) } });

    private static BlobSession? SessionOf(TestAgent agent, TestBlob blob) =>
        agent.Services.GetRequiredService<BlobSessions>().Find(blob.Digest);

    private static async Task<ImitatedIngest> OpenAsync(TestAgent agent, TestBlob blob)
    {
        var ingest = new ImitatedIngest(agent.Store, blob.Bytes);
        ingest.Open();
        await Eventually.IsTrueAsync(() => agent.Services.GetRequiredService<GrowingBlobs>().Find(blob.Digest) is not null, "the ingest is seen");
        return ingest;
    }
}
