using Peili.AgentApi;
using Peili.Fetching.Tests.Features.Placing;

namespace Peili.Fetching.Tests.Features.LoadedImages;

public sealed class DroppedImagesTests
{
    private static readonly ScriptedImage s_image = new("former", 1);

    [Theory]
    [InlineData(true, false, false)]
    [InlineData(true, true, false)]
    [InlineData(true, false, true)]
    [InlineData(false, false, false)]
    [InlineData(false, true, false)]
    [InlineData(false, false, true)]
    public Task Unload_frees_only_an_unused_image(bool byDigest, bool hasContainer, bool hasName) => PlacingNode.RunAsync(async node =>
    {
        node.Sources.Offer(s_image);
        await node.LoadAsync(new LoadEntry(s_image.ToLoadEntry()) { ByDigest = byDigest });
        await node.WaitUntilAsync(() => node.CopyOf(s_image).State == CopyState.Held);

        // CRI adds the ID to each image, and the name by digest with each pull.
        var id = s_image.Config.Digest.ToString();
        await node.Store.TagAsync(id, s_image.Index, CancellationToken.None);
        await node.Store.TagAsync(s_image.ByDigest, s_image.Index, CancellationToken.None);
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
