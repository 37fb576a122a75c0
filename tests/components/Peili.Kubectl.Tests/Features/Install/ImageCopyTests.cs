using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.Containerd.Unpacking;
using Peili.Delivery;
using Peili.Delivery.Images;
using Peili.Oci;
using Peili.TestSupport.Containerd;

namespace Peili.Kubectl.Tests.Features.Install;

/// <summary>Delivery between real containerds. A stream to the socket stands for the pipe pod.</summary>
[Tier(Tier.E2E)]
public sealed class ImageCopyTests
{
    private const string Name = "registry.example/team/agent:1";
    private const string PinLabel = "io.cri-containerd.pinned";

    private static readonly Platform s_amd64 = Platform.Linux("amd64");

    private long _sent;

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("1.6")]
    [InlineData("2.1")]
    public async Task Copy_survives_garbage_collection_and_is_sent_once(string release)
    {
        await using var first = await ContainerdProcess.StartAsync();
        await using var second = await ContainerdProcess.StartWithCriAsync(release);
        var image = IndexOf(Platform.Node.Architecture, layerSize: 1_200_000);
        await first.ImportAsync(image);
        await using var source = Connect(first, "source");
        await using var target = Connect(second, "target");

        var content = await CopyAsync(source, target, Name);
        await second.CollectGarbageAsync();
        await CopyAsync(source, target, Name);

        _sent.ShouldBe(image.Blobs.Values.Sum(blob => blob.Length));
        var blobs = await target.Client.ListContentAsync(Token).ToDictionaryAsync(blob => blob.Digest, cancellationToken: Token);
        blobs.Keys.ShouldBe(image.Blobs.Keys, ignoreOrder: true);
        blobs[content.Target.Digest].Labels.Keys.ShouldBe(["containerd.io/gc.ref.content.m.peili"]);
        blobs[content.Manifest.Digest].Labels.Keys
            .ShouldBe(["containerd.io/gc.ref.content.config", "containerd.io/gc.ref.content.l.0"], ignoreOrder: true);
        blobs[content.Layers[0].Digest].Labels.ShouldBeEmpty();
        var records = await target.Client.ListImagesAsync(Token);
        records.Single(record => record.Name == Name).Labels.Keys.ShouldBe(["io.cri-containerd.image"]);
        (await new LeaseClient(target.Client).ListAsync(Token)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Own_images_are_pinned_until_another_version_comes_and_can_be_removed()
    {
        await using var first = await ContainerdProcess.StartAsync();
        await using var second = await ContainerdProcess.StartWithCriAsync("2.1");
        await using var source = Connect(first, "source");
        await using var target = Connect(second, "target");
        var current = new OwnImages("new", new Dictionary<string, string>(StringComparer.Ordinal));
        var newName = current.NameOf(OwnImages.Agent);
        var oldName = (current with { Tag = "old" }).NameOf(OwnImages.Agent);
        foreach (var name in new[] { oldName, newName })
        {
            await first.ImportAsync(IndexOf(Platform.Node.Architecture, name));
            await CopyAsync(source, target, name);
        }

        var installed = new InstalledImages(target);
        (await ListPinnedAsync()).ShouldBe([newName, oldName], ignoreOrder: true);
        await installed.UnpinAllButAsync(current, Token);
        (await ListPinnedAsync()).ShouldBe([newName]);
        await installed.RemoveAllAsync(Token);
        (await installed.ListAsync(Token)).ShouldBeEmpty();

        async Task<IEnumerable<string>> ListPinnedAsync() =>
            (await installed.ListAsync(Token)).Where(image => image.Labels.ContainsKey(PinLabel)).Select(image => image.Name);
    }

    [Fact]
    public async Task Blob_that_another_namespace_has_is_copied_too()
    {
        await using var first = await ContainerdProcess.StartAsync();
        await using var second = await ContainerdProcess.StartWithCriAsync("1.6");
        var image = IndexOf(Platform.Node.Architecture, layerSize: 1_200_000);
        await first.ImportAsync(image);
        await second.ImportAsync(image, "moby");
        await using var source = Connect(first, "source");
        await using var target = Connect(second, "target");

        await CopyAsync(source, target, Name);

        (await target.Client.ListContentAsync(Token).CountAsync(Token)).ShouldBe(image.Blobs.Count);
    }

    [Theory]
    [InlineData("arm64 x86_64", 1)]
    [InlineData("amd64/v3 amd64", 1)]
    [InlineData("386 amd64/v1 amd64", 1)]
    [InlineData("arm64 386", null)]
    [InlineData("amd64/v3 arm64", null)]
    public async Task Platform_is_the_one_that_containerd_chooses(string platforms, int? chosen)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        var image = IndexOf(platforms);
        await containerd.ImportAsync(image);
        await using var source = Connect(containerd, "source");
        var reader = new ImageReader(source);

        if (chosen is null)
        {
            var refusal = await Should.ThrowAsync<DeliveryException>(() => reader.ResolveAsync(Name, s_amd64, Token));
            refusal.Message.ShouldBe($"{image.Target} has no image for amd64");
            return;
        }

        var content = await reader.ResolveAsync(Name, s_amd64, Token);

        content.Manifest.ShouldBe(ManifestDocument.Parse(image.Blobs[image.Target]).Entries[chosen.Value].Descriptor);
    }

    [Fact]
    public async Task Failure_names_the_node_that_caused_it_and_leaves_no_lease()
    {
        await using var first = await ContainerdProcess.StartAsync();
        await using var second = await ContainerdProcess.StartAsync();
        await first.ImportAsync(IndexOf(Platform.Node.Architecture));
        await using var source = Connect(first, "source");
        await using var target = Connect(second, "target");
        var reader = new ImageReader(source);
        var content = await reader.ResolveAsync(Name, Platform.Node, Token);
        var layer = content.Layers[0].Digest;
        await first.CtrAsync("content", "rm", layer.ToString());

        (await FailureOfAsync(reader.ReadAsync)).ShouldStartWith($"cannot read {layer} on source: ");
        (await FailureOfAsync((_, _, _, _) => Task.CompletedTask)).ShouldStartWith($"cannot write {layer} on target: ");

        (await new LeaseClient(target.Client).ListAsync(Token)).ShouldBeEmpty();
        (await target.Client.ListImagesAsync(Token)).ShouldBeEmpty();

        async Task<string> FailureOfAsync(ReadBlob read)
        {
            var importer = new ImageImporter(target, onSent: _ => { });
            return (await Should.ThrowAsync<DeliveryException>(() => importer.ImportAsync(Name, content, read, Token))).Message;
        }
    }

    [Fact]
    public async Task Pipe_that_does_not_open_is_reported_with_its_reason()
    {
        await using var pipe = new ContainerdPipe("node", _ => throw new IOException("the pod is gone"));

        var failure = await Should.ThrowAsync<DeliveryException>(() => new InstalledImages(pipe).ListAsync(Token));

        failure.Message.ShouldBe("cannot list images on node: the pod is gone");
    }

    private static ContainerdPipe Connect(ContainerdProcess containerd, string node) => new(node, async cancellationToken =>
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(containerd.Socket), cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    });

    /// <summary>Builds an index with one layer for each platform, such as <c>amd64/v3</c>. Blanks separate the platforms.</summary>
    private static TestImage IndexOf(string platforms, string name = Name, int layerSize = 100) => TestImage.CreateArtifact(name, add =>
    {
        var entries = new JsonArray();
        foreach (var parts in platforms.Split(' ').Select(platform => platform.Split('/')))
        {
            var platform = new JsonObject { ["os"] = "linux", ["architecture"] = parts[0], ["variant"] = parts.ElementAtOrDefault(1) };
            var layer = add(RandomNumberGenerator.GetBytes(layerSize), "application/vnd.oci.image.layer.v1.tar");
            var config = platform.DeepClone();
            config["rootfs"] = new JsonObject { ["type"] = "layers", ["diff_ids"] = new JsonArray((string?)layer["digest"]) };
            var manifest = new JsonObject
            {
                ["schemaVersion"] = 2,
                ["mediaType"] = MediaTypes.OciManifest,
                ["config"] = add(Encoding.UTF8.GetBytes(config.ToJsonString()), "application/vnd.oci.image.config.v1+json"),
                ["layers"] = new JsonArray(layer),
            };
            var entry = add(Encoding.UTF8.GetBytes(manifest.ToJsonString()), MediaTypes.OciManifest);
            entry["platform"] = platform;
            entries.Add(entry);
        }

        return new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = MediaTypes.OciIndex, ["manifests"] = entries };
    });

    private async Task<ImageContent> CopyAsync(ContainerdPipe source, ContainerdPipe target, string name)
    {
        var reader = new ImageReader(source);
        var content = await reader.ResolveAsync(name, Platform.Node, Token);
        await new ImageImporter(target, bytes => _sent += bytes).ImportAsync(name, content, reader.ReadAsync, Token);
        return content;
    }
}
