using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd;
using Peili.Hosting;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Node.Layers;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>Files of a real containerd that are unreadable or gone, while its database still has them.</summary>
[Tier(Tier.E2E)]
public sealed class DamagedStoreTests
{
    private readonly TestImage _image = TestImage.Create("registry.test/team/app:1", layers: 1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_layer_is_reported_after_one_request_until_it_can_be_read(bool isGone)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsync(_image);
        var layer = _image.Layers[0];
        var file = PathOf(containerd, layer);
        MakeUnreadable(file);
        if (isGone)
        {
            File.Delete(file);
        }

        // A running agent would soon notice the deletion, and no longer offer the layer until its next list.
        await using var agent = await TestAgent.StartAsync(containerd, []);

        (await RawClient.GetAsync(agent.Peer, $"/v2/team/app/blobs/{layer}?ns=registry.test")).Status.ShouldBe(404);

        var failure = (await CheckAsync(agent)).ShouldHaveSingleItem();
        failure.Item.ShouldBe($"{layer}");
        failure.Cause.ShouldContain(isGone ? $"of {_image.Name} has no file" : file);
        failure.Lifetime.ShouldBeNull();

        File.Delete(file);
        await File.WriteAllBytesAsync(file, _image.Blobs[layer], TestContext.Current.CancellationToken);
        await Eventually.IsTrueAsync(async () => (await CheckAsync(agent)).Count == 0, "the entry clears");
    }

    [Fact]
    public async Task The_remedy_for_a_shared_layer_names_the_images_that_still_have_it()
    {
        var variant = _image.CreateVariant("registry.test/team/app:2");
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsync(_image);
        await containerd.ImportAsync(variant);
        await using var agent = await TestAgent.StartAsync(containerd, []);
        var watcher = agent.Services.GetRequiredService<ImageStoreWatcher>();
        File.Delete(PathOf(containerd, _image.Layers[0]));
        await Eventually.IsTrueAsync(() => watcher.Current?.Contains(_image.Layers[0]) == false, "the agent notices that the file is gone");
        agent.Services.GetRequiredService<DamagedBlobs>().Suspect(_image.Layers[0]);

        (await CheckAsync(agent)).ShouldHaveSingleItem().Remedy.ShouldContain($"remove all of {_image.Name}, {variant.Name} from");

        await containerd.CtrAsync("images", "rm", "--sync", _image.Name);
        await Eventually.IsTrueAsync(
            async () => (await CheckAsync(agent)).Single().Cause == $"this blob of {variant.Name} has no file", "only the other is named");

        await containerd.CtrAsync("images", "rm", "--sync", variant.Name);
        await Eventually.IsTrueAsync(async () => (await CheckAsync(agent)).Count == 0, "the entry clears");
    }

    [Fact]
    public async Task A_layer_that_containerd_has_deleted_is_not_reported()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsync(_image);
        await using var agent = await TestAgent.StartAsync(containerd, []);
        await containerd.CtrAsync("images", "rm", "--sync", _image.Name);

        agent.Services.GetRequiredService<DamagedBlobs>().Suspect(_image.Layers[0]);

        (await CheckAsync(agent)).ShouldBeEmpty();
    }

    [Fact]
    public async Task An_agent_starts_with_an_unreadable_manifest_reports_it_and_serves_the_others()
    {
        var broken = TestImage.Create("registry.test/team/broken:1", layers: 1);
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsync(broken);
        await containerd.ImportAsync(_image);

        // A containerd that discards layers sets no such label.
        await containerd.CtrAsync("content", "label", $"{broken.Target}", "containerd.io/gc.ref.content.l.0=");
        MakeUnreadable(PathOf(containerd, broken.Target));

        await using var agent = await TestAgent.StartAsync(containerd, []);

        await Eventually.IsTrueAsync(() => FailuresOf(agent, LayerKeeper.JobName).Count > 0, "the manifest is reported");
        FailuresOf(agent, LayerKeeper.JobName).ShouldHaveSingleItem().Item.ShouldBe($"{broken.Target}");
        agent.Services.GetRequiredService<LayerKeeper>().Fault.ShouldBeNull();
        (await RawClient.GetAsync(agent.Peer, $"/v2/team/app/blobs/{_image.Layers[0]}?ns=registry.test")).Status.ShouldBe(200);
    }

    [Fact]
    public async Task A_fault_of_the_layer_keeper_lasts_as_long_as_its_manifest_and_no_longer()
    {
        var cancellation = TestContext.Current.CancellationToken;
        var broken = TestImage.Create("registry.test/team/broken:1", layers: 1);
        await using var containerd = await ContainerdProcess.StartAsync();
        await containerd.ImportAsync(broken);
        await containerd.ImportAsync(_image);
        await using var agent = await TestAgent.StartAsync(containerd, []);
        var keeper = agent.Services.GetRequiredService<LayerKeeper>();
        MakeUnreadable(PathOf(containerd, broken.Target));

        await keeper.KeepAsync(broken.Target, cancellation);
        await keeper.KeepAsync(_image.Target, cancellation);
        keeper.Fault.ShouldNotBeNull("the success for another manifest must not hide it");

        File.Delete(PathOf(containerd, broken.Target));
        await File.WriteAllBytesAsync(PathOf(containerd, broken.Target), broken.Blobs[broken.Target], cancellation);
        await containerd.CtrAsync("images", "rm", "--sync", broken.Name);
        await Eventually.IsTrueAsync(() => keeper.Fault is null, "the fault ends with the image");
    }

    private static string PathOf(ContainerdProcess containerd, Digest blob) => $"{containerd.ContentRoot}/blobs/sha256/{blob.Hex}";

    /// <summary>Not even root can open a link to itself.</summary>
    private static void MakeUnreadable(string file)
    {
        File.Delete(file);
        File.CreateSymbolicLink(file, file);
    }

    private static List<Failure> FailuresOf(TestAgent agent, string job) =>
        [.. agent.Services.GetRequiredService<FailureTable>().Read().Where(failure => failure.Job == job)];

    private static async Task<List<Failure>> CheckAsync(TestAgent agent)
    {
        await agent.Services.GetRequiredService<DamagedBlobs>().CheckAsync(TestContext.Current.CancellationToken);
        return FailuresOf(agent, DamagedBlobs.JobName);
    }
}
