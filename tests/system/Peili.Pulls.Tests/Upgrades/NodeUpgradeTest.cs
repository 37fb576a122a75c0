using System.Net;
using Peili.AgentApi;
using Peili.Pulls.Tests.Features.ImageSets;
using Peili.Pulls.Tests.Layers;
using Peili.Pulls.Tests.Outages;

namespace Peili.Pulls.Tests.Upgrades;

/// <summary>The upgrade of a node whose containerd discards layers, and collects garbage as often as it can.</summary>
/// <remarks>Each test has a cluster of its own, because it counts all layers that the node keeps.</remarks>
public abstract class NodeUpgradeTest() : StagingTest(new DiscardingCluster2_1()), IAsyncLifetime
{
    protected const string LoadedName = "local.peili.invalid/upgraded:dev";
    protected const string RepositoryByDigest = "local.peili.invalid/by-digest";

    public ValueTask InitializeAsync() => Nodes.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await Nodes.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>Publishes the images, has the first node hold those to stage and to load, and stops the agent of the second.</summary>
    protected async Task<UpgradeImages> PrepareImagesAsync()
    {
        await PrepareAsync();
        var images = await UpgradeImages.PublishAsync(Nodes, Cancelled);
        await PullAsync(Nodes.First, images.Staged.ByTag);
        await PullAsync(Nodes.First, images.Loaded.ByTag);
        await Node.Agent.StopAsync(Cancelled);
        return images;
    }

    /// <summary>Starts today's agent on what an earlier one has stored, and checks that it uses all of that.</summary>
    protected async Task ShouldUpgradeAsync(UpgradeImages images)
    {
        // Nothing can be fetched again, except the manifest and the config of the staged image, which no release stores.
        await Nodes.Cluster.Upstream.StopAsync();
        string[] layers = [.. images.Staged.Image.Layers.Concat(images.Loaded.Image.Layers).Select(layer => layer.Digest)];
        (await Nodes.First.Containerd.RunCtrAsync(["content", "rm", .. layers], Cancelled)).OutputOrThrow("ctr content rm");
        await Node.Agent.StartAsync(Nodes.OptionsOf(), Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);

        // The operator has sent no list yet.
        await WaitForCopyAsync();
        await ShouldHaveAllAsync(images);

        await ShouldReplaceLeaseAsync(images);
        await ShouldHaveAllAsync(images);

        var keptBytes = images.Pulled.SelectMany(image => image.Image.Layers).Sum(layer => layer.Size);
        await EventuallyAsync(async () => await ReadMetricAsync("peili_agent_layers_kept_bytes") == keptBytes);
        await ShouldResolveAndUnloadAsync(images);
        await ShouldHonorGrantsAsync(images);
    }

    protected Task LoadAsync(LoadRequest request) => AsOperatorAsync((client, agent) => client.LoadAsync(agent, request, Cancelled));

    protected Task WaitForCopyAsync() => AsOperatorAsync(async (client, agent) =>
    {
        LoadingStatus? status = null;
        await EventuallyAsync(
            async () =>
            {
                status = (await client.StatusAsync(agent, Cancelled)).Loading;
                return status?.Copies is [{ State: CopyState.Held }];
            },
            () => $"{status}");
    });

    private async Task ShouldHaveAllAsync(UpgradeImages images)
    {
        await CtrAsync("leases", "create", "--id", "test");
        await CtrAsync("leases", "rm", "--sync", "test");
        await ShouldHoldAsync(Node, images.Public.Image);
        await ShouldHoldAsync(Node, images.Private.Image);
        await ShouldHoldAsync(Node, images.Loaded.Image);
        images.Staged.Image.Layers.ShouldAllBe(layer => Node.Containerd.Content.Has(layer));
        (await Snapshots.VerifyAsync(Node, images.Staged.Image)).ShouldBe(2);
    }

    private async Task ShouldReplaceLeaseAsync(UpgradeImages images)
    {
        var inherited = (await ListLeasesAsync()).ShouldHaveSingleItem().Split(' ')[0];

        await StageAsync(images.Staged);

        await WaitForAsync(StagingState.Staged);
        await EventuallyAsync(
            async () => await ListLeasesAsync() is [var lease] && !lease.StartsWith(inherited, StringComparison.Ordinal),
            () => "the old lease is left");
    }

    private async Task ShouldResolveAndUnloadAsync(UpgradeImages images)
    {
        var root = images.Loaded.Image.Root;
        var byDigest = $"{RepositoryByDigest}@{root.Digest}";
        var names = await CtrAsync("images", "ls", "-q");
        names.ShouldContain(LoadedName);
        names.ShouldContain(byDigest);
        names.ShouldContain($"peili.invalid/pinned:{root.Hex}");

        // These names have no registry, so only the stored list resolves them.
        await PullAsync(Node, LoadedName);
        await PullAsync(Node, byDigest);

        await LoadAsync(new LoadRequest { Version = 2 });

        string[] removed = [LoadedName, $"{RepositoryByDigest}:", "peili.invalid/pinned:"];
        await EventuallyAsync(
            async () =>
            {
                names = await CtrAsync("images", "ls", "-q");
                return !removed.Any(name => names.Contains(name, StringComparison.Ordinal));
            },
            () => names);
    }

    /// <summary>The registry is down, and the first node has never pulled these images. So only the stored grants admit a pull.</summary>
    private async Task ShouldHonorGrantsAsync(UpgradeImages images)
    {
        var asker = Nodes.First;
        await asker.Agent.StopAsync(Cancelled);
        await asker.Agent.StartAsync(Nodes.OptionsOf(), Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        await WaitAnnouncedAsync(Node, images.Public);
        await WaitAnnouncedAsync(Node, images.Private);
        await OutageCluster.WaitForGrantAsync(asker, images.Public, "Everybody");
        await OutageCluster.WaitForGrantAsync(asker, images.Private, "Credentials");

        var wrongPassword = new NetworkCredential(UpgradeImages.Owner.UserName, "wrong");
        var refused = await asker.Containerd.PullAsync(images.Private.ByTag, wrongPassword, Patience, Cancelled);
        var granted = await asker.Containerd.PullAsync(images.Private.ByTag, UpgradeImages.Owner, Patience, Cancelled);

        refused.Succeeded.ShouldBeFalse();
        granted.Error.ShouldBeNull(Nodes.ReadAgentLogs());
        await PullAsync(asker, images.Public.ByTag);
    }
}
