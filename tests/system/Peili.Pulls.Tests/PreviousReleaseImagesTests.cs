using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Features.ImageSets;
using Peili.Pulls.Tests.Layers;

namespace Peili.Pulls.Tests;

/// <summary>The upgrade of a node whose containerd discards layers, and collects garbage as often as it can.</summary>
/// <remarks>Each release has a class, and so a cluster, of its own, because the test counts all layers that the node keeps.</remarks>
public abstract class PreviousReleaseImagesTests(DiscardingCluster2_1 nodes, string version) : StagingTest(nodes)
{
    private const string LoadedName = "local.peili.invalid/upgraded:dev";
    private const string RepositoryByDigest = "local.peili.invalid/by-digest";

    [Fact]
    public async Task Node_loses_no_kept_staged_or_loaded_image()
    {
        var previous = new PreviousRelease(version);
        Assert.SkipWhen(previous.WhyNoAgent is not null, previous.WhyNoAgent ?? "");
        await PrepareAsync();
        await Node.Agent.StopAsync(Cancelled);
        await Node.Agent.StartAsync(Nodes.OptionsOf() with { Program = previous.Agent }, Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);

        var kept = await SmallImageAsync();
        var staged = await HoldAsync(new LayerRecipe(100_000), new LayerRecipe(100_000));
        var loaded = await HoldAsync(new LayerRecipe(100_000));
        await PullAsync(Node, kept.ByTag);
        await StageAsync(staged);
        await WaitForAsync(StagingState.Staged);
        await KeepCopyAsync(loaded.Image);
        await WaitForCopyAsync();

        // Nothing can be fetched again, except the manifest and the config of the staged image, which no release stores.
        await Nodes.Cluster.Upstream.StopAsync();
        string[] layers = [.. staged.Image.Layers.Concat(loaded.Image.Layers).Select(layer => layer.Digest)];
        (await Nodes.First.Containerd.RunCtrAsync(["content", "rm", .. layers], Cancelled)).OutputOrThrow("ctr content rm");
        await Node.Agent.StopAsync(Cancelled);
        await PrepareAsync();

        // First without the operator, and then with its repeated list.
        await WaitForCopyAsync();
        await ShouldHaveAllAsync();
        await StageAsync(staged);
        await WaitForAsync(StagingState.Staged);
        await EventuallyAsync(async () => (await ListLeasesAsync()).Length == 1, () => "the old lease is left");
        await ShouldHaveAllAsync();

        var keptBytes = kept.Image.Layers.Sum(layer => layer.Size);
        await EventuallyAsync(async () => await ReadMetricAsync("peili_agent_layers_kept_bytes") == keptBytes);
        var images = await CtrAsync("images", "ls", "-q");
        images.ShouldContain(LoadedName);
        images.ShouldContain($"{RepositoryByDigest}@{loaded.Image.Root.Digest}");
        images.ShouldContain($"peili.invalid/pinned:{loaded.Image.Root.Hex}");

        async Task ShouldHaveAllAsync()
        {
            await CtrAsync("leases", "create", "--id", "test");
            await CtrAsync("leases", "rm", "--sync", "test");
            await ShouldHoldAsync(Node, kept.Image);
            await ShouldHoldAsync(Node, loaded.Image);
            staged.Image.Layers.ShouldAllBe(layer => Node.Containerd.Content.Has(layer));
            (await Snapshots.VerifyAsync(Node, staged.Image)).ShouldBe(2);
        }
    }

    private Task KeepCopyAsync(BuiltImage image)
    {
        var entry = new LoadEntry
        {
            Name = LoadedName,
            Digest = image.Root.Digest,
            MediaType = image.Root.MediaType,
            TargetSize = image.Root.Size,
            Size = image.Blobs.Sum(blob => blob.Size),
            Resolves = true,
            Keep = true,
        };
        var byDigest = new LoadEntry(entry) { Name = $"{RepositoryByDigest}:peili-{image.Root.Hex}", ByDigest = true };
        var request = new LoadRequest { Version = 1, Images = { entry, byDigest } };
        return AsOperatorAsync((client, agent) => client.LoadAsync(agent, request, Cancelled));
    }

    private Task WaitForCopyAsync() => AsOperatorAsync(async (client, agent) =>
    {
        LoadingStatus? status = null;
        await EventuallyAsync(
            async () =>
            {
                status = (await client.StatusAsync(agent, Cancelled)).Loading;
                return status.Copies is [{ State: CopyState.Held }];
            },
            () => $"{status}");
    });
}
