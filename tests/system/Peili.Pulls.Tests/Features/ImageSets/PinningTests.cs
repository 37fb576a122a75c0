using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.Pulls.Tests.Upgrades;

namespace Peili.Pulls.Tests.Features.ImageSets;

/// <summary>The pins of ImageSets as kubelet sees them. Each test has new nodes.</summary>
public sealed class PinningTests : NodeUpgradeTest
{
    [Fact]
    public async Task Set_leaves_the_pin_of_a_loaded_image_and_a_load_leaves_that_of_a_set()
    {
        await PrepareAsync();
        var shared = await SmallImageAsync();
        var other = await SmallImageAsync();
        await PullAndPinAsync(shared, other);
        var entry = new LoadEntry
        {
            Name = LoadedName,
            Digest = shared.Image.Root.Digest,
            MediaType = shared.Image.Root.MediaType,
            TargetSize = shared.Image.Root.Size,
            Size = shared.Image.Blobs.Sum(blob => blob.Size),
            Resolves = true,
            Keep = true,
        };

        await LoadAsync(new LoadRequest { Version = 1, Images = { entry } });
        await WaitForCopyAsync();

        var ofSets = await CtrAsync("images", "ls", "-q", "labels.\"peili.dev/pinned-for-imageset\"");
        ofSets.Trim().ShouldBe($"peili.invalid/pinned:{other.Image.Root.Hex}");
        await PullAndPinAsync();
        await EventuallyAsync(async () => !await IsPinnedAsync(other));
        (await IsPinnedAsync(shared)).ShouldBeTrue();
    }

    [Fact]
    public async Task Previous_release_removes_the_pins_on_a_node_without_loaded_images()
    {
        Assert.SkipWhen(PreviousRelease.WhyNoAgent is not null, PreviousRelease.WhyNoAgent ?? "");
        await PrepareAsync();
        var image = await SmallImageAsync();
        await PullAndPinAsync(image);

        await Node.Agent.StopAsync(Cancelled);
        await Node.Agent.StartAsync(Nodes.OptionsOf() with { Program = PreviousRelease.Agent }, Cancelled);

        await EventuallyAsync(async () => !await IsPinnedAsync(image));
    }

    private async Task PullAndPinAsync(params PushedImage[] images)
    {
        var request = new PinRequest { Version = (ulong)images.Length, Digests = { images.Select(image => image.Image.Root.Digest) } };
        await AsOperatorAsync((client, agent) => client.PinAsync(agent, request, Cancelled));
        foreach (var image in images)
        {
            await PullAsync(Node, image.ByTag);
            await EventuallyAsync(() => IsPinnedAsync(image), () => $"{image.ByTag} is not pinned");
        }
    }

    private async Task<bool> IsPinnedAsync(PushedImage image) =>
        (await Node.Containerd.ReadImageStatusAsync(image.ByTag, Cancelled)).ShouldNotBeNull().IsPinned;
}
