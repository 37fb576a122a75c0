namespace Peili.Pulls.Tests.Upgrades;

/// <summary>Today's agent starts on a node as the agent of each release left it.</summary>
public sealed class RecordedNodeTests : NodeUpgradeTest
{
    public static TheoryData<string> Releases => [.. NodeRecording.Releases];

    [Theory]
    [MemberData(nameof(Releases))]
    public async Task Agent_uses_the_kept_layers_leases_loaded_images_pins_and_grants_of_a_release(string release)
    {
        var images = await PrepareImagesAsync();
        await new NodeRecording(release, Node, images).RestoreAsync();

        await ShouldUpgradeAsync(images);
    }
}
