using Peili.AgentApi;
using Peili.Fetching.Tests.Features.Placing;

namespace Peili.Fetching.Tests.Features.LoadedImages;

public sealed class DroppedImagesTests
{
    private static readonly ScriptedImage s_image = new("former", 1);

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public Task Unloaded_digest_frees_its_space_unless_it_is_in_use(bool hasContainer, bool hasName) => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_image);
        await node.LoadAsync(new LoadEntry(s_image.ToLoadEntry()) { ByDigest = true });
        await node.WaitUntilAsync(() => node.CopyOf(s_image).State == CopyState.Held);

        // CRI adds this record to each image.
        var id = s_image.Config.Digest.ToString();
        await node.Store.TagAsync(id, s_image.Index, CancellationToken.None);
        node.Store.ContainerImages = hasContainer ? [id] : [];
        if (hasName)
        {
            await node.Store.TagAsync("other.example/app:1", s_image.Index, CancellationToken.None);
        }

        await node.WaitAsync(seconds: 1);
        await node.LoadAsync();

        node.Store.Images.Contains(id, StringComparer.Ordinal).ShouldBe(hasContainer || hasName);
        node.Store.Has(s_image.Manifest).ShouldBe(hasContainer || hasName);
    });
}
