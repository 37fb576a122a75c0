using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Peili.Crds;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>Loaded images while disks fill, nodes go, and uploads break off.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class LoadFaultTests(SharedRealCluster shared)
{
    private const string Pool = "load-pool";
    private const string Domain = "pool.invalid";
    private const string Name = $"{Domain}/app:1";

    public static TheoryData<ContainerdRelease> OlderReleases =>
        TestScope.IsAll ? [ContainerdRelease.V1_6, ContainerdRelease.V1_7] : [ContainerdRelease.V1_6];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Image_survives_garbage_collection_and_the_loss_of_either_holder()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-disk");
        var cluster = scene.Cluster;
        var options = new KubernetesNodeOptions { ImageDiskSize = 1_000_000_000, Settings = new() { DiscardUnpackedLayers = true } };
        await WithPoolNodeAsync(cluster, options, async small =>
        {
            (await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(577, 2_000_000), Name)))
                .ShouldContain("1 of 2 copies");
            await SurviveGarbageCollectionAsync(scene, small);
            await cluster.ApplyMirrorAsync(
                "default", new() { ["loadedImages"] = Limits(), ["keepLayers"] = new JsonObject { ["releasePercent"] = 100 } });
            await WaitForCopiesAsync(scene, "a second node has a copy");
        });

        // The node of the upload is gone. Then the node of the first copy loses the image.
        var holders = await WaitForCopiesAsync(scene, "another node has replaced the lost one");
        var holder = cluster.Nodes.First(node => node.Name == holders[0]);
        await holder.Containerd.RemoveImageAsync(Name, Cancellation);
        await RealCluster.IsTrueAsync(
            async () => (await LoadScene.CtrAsync(holder, "images", "ls", "-q")).Contains(Name), "the copy is back");
        (await scene.RunPodAsync(cluster.Nodes.First(node => !holders.Contains(node.Name)), "IfNotPresent", Name)).ShouldBe("1 layers");
    }

    [Theory]
    [MemberData(nameof(OlderReleases))]
    public async Task Older_containerd_stores_and_runs_it_and_a_finding_names_one_that_cannot_pin(ContainerdRelease release)
    {
        await using var scene = await LoadScene.StartAsync(shared, $"load-old-{(int)release}");
        await WithPoolNodeAsync(scene.Cluster, new KubernetesNodeOptions { Containerd = release }, async node =>
        {
            await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(578, 1000), Name));
            var version = Version.Parse(
                Regex.Match(node.Containerd.Version, @"[0-9]+\.[0-9]+\.[0-9]+", RegexOptions.NonBacktracking).Value);
            var isTooOld = version < new Version(1, 6, 25);

            (await scene.RunPodAsync(node, "Always", Name)).ShouldBe("1 layers");
            await RealCluster.IsTrueAsync(
                async () => (await scene.Cluster.KubectlAsync("get", "nodemirrorstatus", node.Name, "-o", "json"))
                    .Contains("PinningUnsupported", StringComparison.Ordinal) == isTooOld,
                "only the old release has the finding");
        });
    }

    [Fact]
    public async Task Agent_stores_only_listed_blobs_with_the_token_and_drops_a_half_upload()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-half");
        var image = await scene.Cluster.Machines.BuildAsync(LoadScene.Recipe(579, 1000), Cancellation);
        var node = await RequestUploadAsync(scene, image, "secret"u8.ToArray());
        using var http = node.Machine.CreateHttpClient();
        http.BaseAddress = new Uri($"http://127.0.0.1:{new PortsSpec().Ops}/loaded/");

        // The agent closes a connection whose body it has refused unread.
        http.DefaultRequestHeaders.ConnectionClose = true;

        (await PutAsync(image.Root)).ShouldBe(HttpStatusCode.Forbidden);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "wrong");
        (await PutAsync(image.Root)).ShouldBe(HttpStatusCode.Forbidden);
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", "secret");
        (await ListMissingAsync()).ShouldBe($"{image.Root.Digest}\n");
        (await PutAsync(image.Layers[^1])).ShouldBe(HttpStatusCode.UnprocessableEntity);
        (await PutAsync(image.Root)).ShouldBe(HttpStatusCode.OK);
        (await ListMissingAsync()).ShouldContain(image.Layers[^1].Digest);
        (await PutAsync(image.Layers[^1])).ShouldBe(HttpStatusCode.OK);
        (await node.Containerd.PullAsync(scene.Name, cancellationToken: Cancellation)).Succeeded.ShouldBeFalse();

        await scene.PluginAsync(0, "unload", scene.Name);
        await scene.WaitUntilNothingIsLeftAsync();
        await RealCluster.IsTrueAsync(
            async () => !(await LoadScene.CtrAsync(node, "content", "ls", "-q")).Contains(image.Layers[^1].Digest), "the layer is gone");

        async Task<string> ListMissingAsync()
        {
            using var response = await http.PostAsync(new Uri("missing", UriKind.Relative), null, Cancellation);
            return await response.Content.ReadAsStringAsync(Cancellation);
        }

        async Task<HttpStatusCode> PutAsync(BlobDescriptor blob)
        {
            using var body = new ByteArrayContent(await File.ReadAllBytesAsync(image.PathOf(blob), Cancellation));
            using var response = await http.PutAsync(new Uri($"./blobs/{blob.Digest}", UriKind.Relative), body, Cancellation);
            return response.StatusCode;
        }
    }

    [Fact]
    public async Task Lost_image_does_not_prevent_a_backup_and_is_restored_by_loading_it_again()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-lost");
        var recipe = LoadScene.Recipe(583, 1000);
        var archive = await scene.WriteArchiveAsync(recipe);
        await scene.PluginAsync(0, "load", archive, "--copies", "1");
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(584, 1000), $"{scene.Name}-other"));
        var holders = (await scene.ReadAsync()).Status!.Nodes;
        var holder = scene.Cluster.Nodes.First(node => node.Name == holders[0]);
        var image = await scene.Cluster.Machines.BuildAsync(recipe, Cancellation);
        await scene.PluginAsync(0, "save", "--file", scene.PathOf("backup.tar"));

        await LoadScene.CtrAsync(holder, "content", "rm", image.Layers[^1].Digest);
        await RealCluster.IsTrueAsync(
            async () => (await scene.Cluster.PluginAsync("images")).Output.Contains("NoCopy", StringComparison.Ordinal),
            "the image is lost");

        (await scene.PluginAsync(1, "save", "--file", scene.PathOf("backup.tar"))).ShouldContain($"the archive lacks {scene.Name},");
        File.Exists(scene.PathOf("backup.tar")).ShouldBeTrue();

        // The next night's backup replaces a file that lacks the image already.
        await scene.PluginAsync(1, "save", "--file", scene.PathOf("backup.tar"));
        var dated = scene.PathOf("backup.2*.tar");
        var former = Directory.GetFiles(Path.GetDirectoryName(dated)!, Path.GetFileName(dated)).ShouldHaveSingleItem();
        (await scene.PluginAsync(0, "load", former, "--copies", "1")).ShouldContain("1 of 1 copies");
        await scene.Cluster.PullAsync(0, scene.Name);
    }

    [Fact]
    public async Task Index_with_several_entries_for_a_platform_can_be_pulled_from_one_copy_as_soon_as_it_is_loaded()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-entries");
        EntryKind[] kinds = [EntryKind.Gzip, EntryKind.Zstd, EntryKind.OtherBuild, EntryKind.Erofs];
        var image = await IndexBuilder.BuildAsync(kinds, seed: 544, scene.PathOf("index"), Cancellation);
        await image.WriteOciArchiveAsync(scene.PathOf("index.tar"), scene.Name, Cancellation);

        (await scene.PluginAsync(0, "load", scene.PathOf("index.tar"), "--copies", "1")).ShouldNotContain("warning");

        await Task.WhenAll(scene.Cluster.Nodes.Select((_, node) => scene.Cluster.PullAsync(node, scene.Name)));
        (await scene.ReadAsync()).Spec.Content!.Manifests.ShouldBe(image.Platforms.Select(entry => entry.Manifest.Digest));
    }

    [Fact]
    public async Task Interrupted_plugin_withdraws_its_upload()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-stop");
        var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(580, 1000));

        // A fake kubectl: the plugin starts it when an agent has accepted the upload.
        var folder = Directory.CreateDirectory(scene.PathOf("bin")).FullName;
        await File.WriteAllTextAsync(Path.Combine(folder, "kubectl"), "#!/bin/sh\nkill -TERM $PPID\nexec sleep 30\n", Cancellation);
        var result = await scene.ShellAsync($"chmod +x {folder}/kubectl; PATH={folder}:$PATH kubectl-peili load {archive}");

        result.ExitCode.ShouldBe(130, result.Error);
        await scene.WaitUntilNothingIsLeftAsync();
    }

    private static JsonObject Limits() => new() { ["prefixes"] = new JsonArray(Domain) };

    /// <summary>Adds a node whose own RegistryMirror is the only one that allows <see cref="Domain"/>.</summary>
    private static async Task WithPoolNodeAsync(RealCluster cluster, KubernetesNodeOptions options, Func<KubernetesNode, Task> test)
    {
        var spec = new JsonObject { ["nodeSelector"] = new JsonObject { ["pool"] = Pool }, ["priority"] = 1, ["loadedImages"] = Limits() };
        if (options.ImageDiskSize is null)
        {
            spec["keepLayers"] = new JsonObject { ["releasePercent"] = 100 };
        }

        await cluster.ApplyMirrorAsync(Pool, spec);
        var node = await cluster.Kubernetes.AddNodeAsync(
            options with { Labels = new Dictionary<string, string> { ["pool"] = Pool } }, Cancellation);
        try
        {
            const string Ready = "jsonpath={.status.conditions[?(@.type==\"Ready\")].status}";
            await RealCluster.IsTrueAsync(
                async () => await cluster.KubectlAsync("get", "nodemirrorstatus", node.Name, "--ignore-not-found", "-o", Ready) == "True",
                "the node mirrors");
            await test(node);
        }
        finally
        {
            await cluster.Kubernetes.RemoveNodeAsync(node, Cancellation);
            await cluster.KubectlAsync("delete", "registrymirror", Pool);
        }
    }

    private static async Task SurviveGarbageCollectionAsync(LoadScene scene, KubernetesNode node)
    {
        // A pull removes the label that pins a name.
        (await node.Containerd.PullAsync(Name, cancellationToken: Cancellation)).Error.ShouldBeNull();
        var unused = ImageRecipe.OneLayer(581, 10_000_000);
        var unpinned = await scene.Cluster.Machines.PublishAsync(unused, "team/unpinned", "v1", Cancellation);
        (await node.Containerd.PullAsync(unpinned.ByTag, cancellationToken: Cancellation)).Error.ShouldBeNull();
        var imageId = (await node.Containerd.ReadImageStatusAsync(Name, Cancellation))!.Id;

        await SmallDiskTests.FillAsync(node, thousandths: 840);

        // This one would end above 84.5 percent. It is refused although kubelet could delete an old, unused image.
        const string Age = "touch -d yesterday /var/lib/containerd/io.containerd.content.v1.content/blobs/sha256/*";
        (await node.Machine.RunAsync("sh", ["-c", Age], Cancellation)).OutputOrThrow("touch");
        var small = await scene.WriteArchiveAsync(ImageRecipe.OneLayer(587, 7_000_000), $"{Domain}/small:1");
        (await scene.PluginAsync(3, "load", small)).ShouldMatch($"node {node.Name}: the disk is too full: .* MiB are missing");

        // No other node has a copy from which the agent could restore it.
        await SmallDiskTests.FillAsync(node, thousandths: 900);
        await RealCluster.IsTrueAsync(
            async () => await node.Containerd.ReadImageStatusAsync(unpinned.ByTag, Cancellation) is null, "kubelet removes unused images");
        await SmallDiskTests.FillAsync(node, thousandths: 600);
        node.Kubelet.Error.ToString()!.ShouldNotContain($"\"Removing image to free bytes\" imageID=\"{imageId}\"");
        (await node.Containerd.ReadImageStatusAsync(Name, Cancellation)).ShouldNotBeNull();
    }

    private static async Task<IReadOnlyList<string>> WaitForCopiesAsync(LoadScene scene, string what)
    {
        IReadOnlyList<string> holders = [];
        await RealCluster.IsTrueAsync(
            async () =>
            {
                holders = (await scene.ReadAsync(Name)).Status!.Nodes;
                return holders.Count(holder => scene.Cluster.Nodes.Any(node => node.Name == holder)) == 2;
            },
            what);
        return holders;
    }

    private static async Task<KubernetesNode> RequestUploadAsync(LoadScene scene, BuiltImage image, byte[] token)
    {
        var content = new LoadedContent
        {
            Digest = image.Root.Digest,
            MediaType = image.Root.MediaType,
            TargetSize = (int)image.Root.Size,
            Size = image.Blobs.Sum(blob => blob.Size),
            Platforms = [ImageRecipe.OwnPlatform],
        };
        var upload = new LoadedUpload { Content = content, TokenDigest = $"sha256:{Convert.ToHexStringLower(SHA256.HashData(token))}" };
        var loaded = LoadedImage.Of(scene.Name) with
        {
            ApiVersion = CrdKinds.LoadedImage.ApiVersion,
            Kind = nameof(LoadedImage),
            Spec = new LoadedImageSpec { Image = scene.Name, Upload = upload },
        };
        var json = JsonSerializer.Serialize(loaded, CrdJson.Default.LoadedImage);
        (await scene.Cluster.Kubernetes.KubectlAsync(["create", "-f", "-"], json, Cancellation)).OutputOrThrow("kubectl create");
        await scene.Cluster.KubectlAsync("wait", "--for=condition=Uploading", $"loadedimage/{loaded.Key.Name}");
        var chosen = (await scene.ReadAsync()).Status!.UploadNode;
        return scene.Cluster.Nodes.First(node => node.Name == chosen);
    }
}
