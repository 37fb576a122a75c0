using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>Relaying from the ingest of a real containerd. BackgroundRelayTests has the faults, on virtual time.</summary>
public sealed class StagingRelayTests(StagingRelayTests.ThreeNodes nodes) : StagingTest(nodes), IClassFixture<StagingRelayTests.ThreeNodes>
{
    [Fact]
    public async Task A_layer_is_relayed_by_a_node_that_is_still_staging_it()
    {
        await PrepareAsync();
        var image = await HoldAsync(new LayerRecipe(30_000_000));
        await Nodes.First.Machine.LimitSendingAsync(8_000_000, Cancelled);
        await StageAsync(image);
        await WaitForBytesAsync(Node, "peerBytes");

        var request = new StageRequest { Version = 1, Images = { image.ByDigest } };
        await AsOperatorAsync((client, agent) => client.StageAsync(agent, request, Cancelled), Nodes.Third);
        await WaitForBytesAsync(Nodes.Third, "relayBytes");
        await Nodes.First.Machine.LimitSendingAsync(null, Cancelled);

        await WaitForAsync(StagingState.Staged);
        await EventuallyAsync(() => Task.FromResult(Nodes.Third.Containerd.Content.Has(image.Image.Layers[0])));
    }

    private Task WaitForBytesAsync(ClusterNode node, string source) => EventuallyAsync(
        async () => (await MirroredCluster.ReadStatusAsync(node, Cancelled)).GetProperty("pulls").EnumerateArray()
            .Any(pull => pull.GetProperty(source).GetInt64() > 1_000_000),
        () => $"{node.Name} has no {source}");

    public sealed class ThreeNodes() : MirroredCluster(new() { Nodes = 3, Node = new() { Containerd = ContainerdRelease.V2_1 } })
    {
        /// <summary>The disk of this machine may be full to any degree.</summary>
        protected override IReadOnlyDictionary<string, string> Environment { get; } =
            new Dictionary<string, string> { ["PEILI_KEEP_LAYERS_RELEASE_PERCENT"] = "100" };

        /// <summary>With a filter, a node offers a blob only under a known name.</summary>
        protected override IReadOnlyList<string> Arguments { get; } = ["--filter", "/filtered"];
    }
}
