using Peili.AgentApi;
using Peili.Fetching.Tests.Features.Placing;
using Peili.NodeAgent.Features.LoadedImages;

namespace Peili.Fetching.Tests.Features.LoadedImages;

/// <summary>The images that a download token opens on one node.</summary>
public sealed class DownloadTokenTests
{
    private static readonly ScriptedImage s_image = new("app", 1);

    [Theory]
    [InlineData("of-app", "registry.test/app:1 registry.test/app:2")]
    [InlineData("of-other", "registry.test/other:1")]
    [InlineData("of-upload", "")]
    [InlineData("unknown", "")]
    public void Token_opens_only_the_kept_images_of_its_repository(string tokenDigest, string names)
    {
        var upload = new LoadEntry(Entry("app:3", "")) { Keep = false, TokenDigest = "of-upload" };
        LoadEntry[] entries = [Entry("app:1", "of-app"), Entry("app:2", "of-second"), Entry("other:1", "of-other"), upload];
        var list = new LoadList(new LoadRequest { Images = { entries } });

        string.Join(' ', list.ListReadable(tokenDigest).Select(image => image.Name)).ShouldBe(names);
    }

    [Fact]
    public Task Token_outlasts_a_restart_without_the_operator_and_ends_with_the_unload() => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_image);
        await node.LoadAsync(Entry("app:1", "of-app"));

        await node.RestartAgentAsync();

        node.Get<LoadedNames>().List.ListReadable("of-app").ShouldHaveSingleItem();
        await node.LoadAsync();
        node.Get<LoadedNames>().List.ListReadable("of-app").ShouldBeEmpty();
    });

    private static LoadEntry Entry(string name, string tokenDigest) =>
        new(s_image.ToLoadEntry()) { Name = $"registry.test/{name}", DownloadTokenDigest = tokenDigest };
}
