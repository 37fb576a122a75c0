using Google.Protobuf;
using Peili.AgentApi;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>Each release of containerd treats a tag of another platform in its own way.</summary>
public abstract class WorkingTagTests(MirroredCluster nodes) : StagingTest(nodes)
{
    [Theory]
    [InlineData("linux/s390x")]
    [InlineData("linux/s390x", "linux/ppc64le")]
    public async Task Tag_that_moves_to_another_platform_keeps_its_working_image(params string[] platforms)
    {
        await PrepareAsync();
        var working = await SmallImageAsync();
        await PullAsync(Node, working.ByTag);
        var id = await ReadIdAsync(working);
        var request = new WatchRequest { Version = 1, Images = { working.ByTag }, Partial = true };
        await AsOperatorAsync((client, agent) => client.WatchAsync(agent, request.ToByteArray(), Cancelled));
        await EventuallyAsync(async () => (await ReadReportAsync(working))?.Digest == working.Image.Root.Digest);

        var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Platforms = platforms };
        var foreign = await Nodes.Cluster.PublishAsync(recipe, working.Repository, "v1", Cancelled);
        var pull = await Node.Containerd.PullAsync(working.ByTag, cancellationToken: Cancelled);

        // The operator learns of the other platform from the pull's error, or else from the agent.
        if (pull.Error is null)
        {
            await EventuallyAsync(async () => (await ReadReportAsync(working))?.ForeignDigest == foreign.Image.Root.Digest);
        }

        await EventuallyAsync(async () => await IsStoredAsync(working) && await ReadIdAsync(working) == id, () => "the tag has moved");

        var next = await Nodes.Cluster.PublishAsync(new() { Seed = MirroredCluster.NextSeed() }, working.Repository, "v1", Cancelled);
        await PullAsync(Node, working.ByTag);
        await EventuallyAsync(async () => (await ReadReportAsync(next))?.Digest == next.Image.Root.Digest);
        (await IsStoredAsync(next)).ShouldBeTrue();
    }

    private async Task<bool> IsStoredAsync(PushedImage image) =>
        (await CtrAsync("images", "ls", $"name=={image.ByTag}")).Contains(image.Image.Root.Digest, StringComparison.Ordinal);

    private async Task<string?> ReadIdAsync(PushedImage image) => (await Node.Containerd.ReadImageStatusAsync(image.ByTag, Cancelled))?.Id;

    private async Task<InventoryImage?> ReadReportAsync(PushedImage image)
    {
        var status = new StatusReply();
        var request = new StatusRequest { WantsInventory = true };
        await AsOperatorAsync(async (client, agent) => status = await client.StatusAsync(agent, request, Cancelled));
        return status.Inventory.Images.FirstOrDefault(each => each.Name == image.ByTag);
    }
}
