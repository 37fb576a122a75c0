using System.Security.Cryptography;
using System.Text;
using Peili.AgentApi;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Pulls.Tests.Upgrades;

/// <summary>Today's agent replaces a running agent of the previous release. This test also records that agent's node.</summary>
public sealed class PreviousReleaseNodeTests : NodeUpgradeTest
{
    [Fact]
    public async Task Node_loses_no_kept_staged_or_loaded_image_and_no_grant()
    {
        Assert.SkipWhen(PreviousRelease.WhyNoAgent is not null, PreviousRelease.WhyNoAgent ?? "");
        var images = await PrepareImagesAsync();
        await Node.Agent.StartAsync(Nodes.OptionsOf() with { Program = PreviousRelease.Agent }, Cancelled);
        await Nodes.Cluster.WaitJoinedAsync(Cancelled);
        await WaitAnnouncedAsync(Nodes.First, images.Staged);
        await WaitAnnouncedAsync(Nodes.First, images.Loaded);

        await PullAsync(Node, images.Public.ByTag);
        var pull = await Node.Containerd.PullAsync(images.Private.ByTag, UpgradeImages.Owner, Patience, Cancelled);
        pull.Error.ShouldBeNull();
        await StageAsync(images.Staged);
        await WaitForAsync(StagingState.Staged);
        await LoadAsync(ListByTagAndDigest(images.Loaded.Image));
        await WaitForCopyAsync();
        await EventuallyAsync(() => Task.FromResult(images.Pulled.All(HasStoredGrant)), () => "a grant is missing");
        await Node.Agent.StopAsync(Cancelled);
        if (RecordedRelease.IsRecording)
        {
            await new NodeRecording(PreviousRelease.Version, Node, images).SaveAsync();
        }

        await ShouldUpgradeAsync(images);
    }

    private static LoadRequest ListByTagAndDigest(BuiltImage image)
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
        return new LoadRequest { Version = 1, Images = { entry, byDigest } };
    }

    private bool HasStoredGrant(PushedImage image)
    {
        var repository = Encoding.UTF8.GetBytes($"{image.Registry}/{image.Repository}");
        var name = Convert.ToHexStringLower(SHA256.HashData(repository));
        var file = Path.Combine(Node.Agent.StatePath, "grants", name);
        return File.Exists(file) && GrantList.Parser.ParseFrom(File.ReadAllBytes(file)).Grants.Count > 0;
    }
}
