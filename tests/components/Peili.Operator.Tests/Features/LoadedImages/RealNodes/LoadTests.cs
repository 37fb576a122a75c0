using System.Text.Json.Nodes;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary><c>kubectl peili load</c> and its neighbours, on real kubelets.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class LoadTests(SharedRealCluster shared)
{
    private const long Megabyte = 1_000_000;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Loaded_tag_runs_everywhere_moves_with_a_rebuild_and_goes_with_unload()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-life");
        var nodes = scene.Cluster.Nodes;

        var first = await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(571, 3 * Megabyte)));

        first.ShouldContain("2 of 2 copies");
        var holders = (await scene.ReadAsync()).Status!.Nodes;
        holders.Count.ShouldBe(2);
        (await Task.WhenAll(nodes.Select(node => scene.RunPodAsync(node, "Always")))).ShouldAllBe(output => output == "1 layers");
        (await scene.PluginAsync(0, "images")).ShouldMatch($@"{scene.Name} +sha256:\w+ .* 2/2 +Stored +{holders[0]},{holders[1]}");

        var former = $"local.peili.invalid/load-life@{(await scene.ReadAsync()).Spec.Content!.Digest}";
        var rebuilt = await scene.WriteArchiveAsync(LoadScene.Recipe(571, 3 * Megabyte, 1000));
        var second = await scene.ShellAsync($"gzip -1 <{rebuilt} | kubectl peili load -");

        second.OutputOrThrow("load").ShouldContain("sent 1 of 3 layers");
        (await scene.ReadAsync()).Status!.Nodes.ShouldBe(holders);
        (await Task.WhenAll(nodes.Select(node => scene.RunPodAsync(node, "IfNotPresent")))).ShouldAllBe(output => output == "2 layers");
        (await scene.Cluster.KubectlAsync("get", "nodemirrorstatuses", "-o", "jsonpath={..upstreams}"))
            .ShouldNotMatch("\"host\":\"[^\"]*peili\\.invalid");
        nodes.ShouldAllBe(node => !node.Containerd.Log.ToString()!.Contains("probe.peili.invalid/load-life", StringComparison.Ordinal));

        var digest = (await scene.ReadAsync()).Spec.Content!.Digest;
        var backup = scene.PathOf("backup.tar");
        await scene.PluginAsync(0, "save", "--file", backup);
        await scene.DeployAsync("user", nodes[0]);
        (await scene.PluginAsync(0, "unload", scene.Name, former)).ShouldContain("is used by Deployment load-life/user");
        await scene.WaitUntilNothingIsLeftAsync();
        (await nodes[0].Containerd.PullAsync(scene.Name, cancellationToken: Cancellation)).Succeeded.ShouldBeFalse();

        await scene.PluginAsync(0, "load", backup);
        (await scene.ReadAsync()).Spec.Content!.Digest.ShouldBe(digest);
        (await scene.ReadAsync(former)).Metadata.Annotations![Crds.LoadedImage.FormerTagAnnotation].ShouldBe(scene.Name);
    }

    [Fact]
    public async Task Unload_frees_the_data_of_an_image_that_all_nodes_have_pulled()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-free");
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(ImageRecipe.OneLayer(640, Megabyte)));
        var blobs = (await scene.ReadAsync()).Spec.Content!.Blobs.Select(blob => blob.Digest).ToList();
        await Task.WhenAll(scene.Cluster.Nodes.Select((_, node) => scene.Cluster.PullAsync(node, scene.Name)));

        await scene.PluginAsync(0, "unload", scene.Name);

        blobs.ShouldNotBeEmpty();
        foreach (var node in scene.Cluster.Nodes)
        {
            await RealCluster.IsTrueAsync(
                async () => !(await LoadScene.CtrAsync(node, "content", "ls", "-q")).Split('\n').Intersect(blobs).Any(),
                $"{node.Name} has no blob of the image");
        }
    }

    [Fact]
    public async Task Both_remedies_for_a_name_work_as_printed_and_other_tags_stay_with_their_registry()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-names");
        var cluster = scene.Cluster;
        var published = await cluster.Machines.PublishAsync(LoadScene.Recipe(572, 1000), "team/named", "v1", Cancellation);
        var name = published.ByTag.Replace(":v1", ":dev", StringComparison.Ordinal);
        var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(573, 1000, 1000).WithIndex(), name);
        try
        {
            var remedies = (await scene.PluginAsync(1, "load", archive)).Split('\n').Where(line => line.StartsWith(' ')).ToList();

            remedies.Count.ShouldBe(2);
            var renamed = (await scene.ShellAsync(remedies[0])).OutputOrThrow("--as");
            renamed.ShouldContain("local.peili.invalid/named:dev: loaded");
            renamed.ShouldNotContain("without an agent");
            (await scene.ShellAsync(remedies[1])).OutputOrThrow("patch");
            var second = await scene.WriteArchiveAsync(LoadScene.Recipe(573, 1000, 1000).WithIndex(), $"{name}2");
            var output = await scene.PluginAsync(0, "load", archive, second);
            output.ShouldContain("sent 0 of");
            output.Split('\n').Where(line => line.Contains("without an agent", StringComparison.Ordinal))
                .ShouldHaveSingleItem().ShouldMatch("startup taint peili.dev/agent-not-ready.*--as local.peili.invalid/");

            var holders = (await scene.ReadAsync(name)).Status!.Nodes;
            var other = cluster.Nodes.First(node => !holders.Contains(node.Name));
            (await scene.RunPodAsync(other, "Always", name)).ShouldBe("2 layers");
            (await scene.RunPodAsync(other, "Always", published.ByTag)).ShouldBe("1 layers");
        }
        finally
        {
            await cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", """{"spec":{"loadedImages":null}}""");
        }
    }

    [Fact]
    public async Task Archives_of_Docker_and_ctr_with_a_partial_index_load_and_pull()
    {
        Assert.SkipUnless(ImageRecipe.OwnPlatform == "linux/amd64", "the sample is for amd64");
        await using var scene = await LoadScene.StartAsync(shared, "load-tools");
        const string Name = "local.peili.invalid/app:latest";

        var output = await scene.PluginAsync(
            0, "load", LocalCluster.Checkout.PathOf("tests/components/Peili.Kubectl.Tests/Archives/Samples/docker29-containerd-several.tar"));

        output.ShouldContain("local.peili.invalid/twice:1: loaded");
        var holders = (await scene.ReadAsync(Name)).Status!.Nodes;
        (await scene.ReadAsync("local.peili.invalid/app:1")).Status!.Nodes.ShouldBe(holders);
        var other = scene.Cluster.Nodes.First(node => !holders.Contains(node.Name));
        (await other.Containerd.PullAsync(Name, cancellationToken: Cancellation)).Error.ShouldBeNull();

        await LoadScene.CtrAsync(other, "images", "export", "--platform=linux/amd64", scene.PathOf("ctr.tar"), Name);
        (await scene.PluginAsync(0, "load", scene.PathOf("ctr.tar"), "--as", scene.Name)).ShouldContain("sent 0 of 2 layers");
    }

    [Fact]
    public async Task Webhook_that_rewrites_names_gets_a_warning_from_load_and_stops_install()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-webhook");
        var cluster = scene.Cluster;
        var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(585, 1000));
        var images = Path.GetDirectoryName((await PackedImages.PackAsync(Cancellation)).Archives[0])!;
        await using var webhook = await PodWebhook.StartAsync(cluster.Kubernetes, Rewrite, Cancellation);
        try
        {
            const string ForAllPods = """[{"op": "remove", "path": "/webhooks/0/objectSelector"}]""";
            await cluster.KubectlAsync("patch", "mutatingwebhookconfiguration", "pods", "--type=json", "-p", ForAllPods);
            string[] probe = ["run", "a", $"--image={scene.Name}", "--labels=app.kubernetes.io/name=a", "--dry-run=server", "-o", "json"];
            await RealCluster.IsTrueAsync(
                async () => (await cluster.KubectlAsync(probe)).Contains("proxy.test/", StringComparison.Ordinal), "the webhook applies");

            (await scene.PluginAsync(0, "load", archive)).ShouldContain($"rewrites {scene.Name} to proxy.test/");
            (await scene.PluginAsync(3, "install", "--images", images, "--dry-run")).ShouldContain("to proxy.test/install.peili.invalid/");
            (await scene.PluginAsync(3, "install", "--images", images)).ShouldContain("Exempt the namespace peili-system");
        }
        finally
        {
            await cluster.KubectlAsync("delete", "mutatingwebhookconfiguration", "pods");
        }

        static void Rewrite(JsonNode pod)
        {
            var container = pod["spec"]!["containers"]![0]!;
            if ($"{container["image"]}".Contains(".peili.invalid/", StringComparison.Ordinal))
            {
                container["image"] = $"proxy.test/{container["image"]}";
            }
        }
    }

    [Fact]
    public async Task Loader_role_leaves_nothing_without_the_rights_to_pods_and_loads_with_them()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-role");
        var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(586, 1000));
        var config = JsonNode.Parse(await scene.Cluster.KubectlAsync("config", "view", "--flatten", "--minify", "-o", "json"))!;
        config["users"]![0]!["user"]!["as"] = "ci";
        await File.WriteAllTextAsync(scene.PathOf("ci.json"), config.ToJsonString(), Cancellation);
        string[] load = ["load", archive, "--kubeconfig", scene.PathOf("ci.json")];

        await GrantAsync("kubectl create clusterrolebinding ci-loads --clusterrole=peili-image-loader --user=ci", "loadedimages");
        (await scene.PluginAsync(3, load)).ShouldContain("pods is forbidden");
        await scene.WaitUntilNothingIsLeftAsync();

        await GrantAsync(
            """
            kubectl -n peili-system create role forward --verb=get,list,create --resource=pods/portforward
            kubectl -n peili-system create role read-pods --verb=get,list --resource=pods
            kubectl -n peili-system create rolebinding ci-forwards --role=forward --user=ci
            kubectl -n peili-system create rolebinding ci-reads-pods --role=read-pods --user=ci
            """,
            "pods");
        (await scene.PluginAsync(0, load)).ShouldContain("2 of 2 copies");

        async Task GrantAsync(string commands, string resource)
        {
            (await scene.ShellAsync(commands)).OutputOrThrow("kubectl create");
            await RealCluster.IsTrueAsync(
                async () => (await scene.ShellAsync($"kubectl auth can-i list {resource} -n peili-system --as=ci")).ExitCode == 0,
                $"the user may list {resource}");
        }
    }

    [Fact]
    public async Task Refused_and_corrupt_images_leave_nothing()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-bad");
        var foreign = LoadScene.Recipe(574, 1000) with { Platforms = [LoadScene.Recipe(574).WithIndex().Platforms[0]] };
        var good = await scene.WriteArchiveAsync(LoadScene.Recipe(575, 8 * Megabyte));
        var corrupt = scene.PathOf("corrupt.tar");
        var bytes = await File.ReadAllBytesAsync(good, Cancellation);
        bytes[^(int)Megabyte] ^= 1;
        await File.WriteAllBytesAsync(corrupt, bytes, Cancellation);

        (await scene.PluginAsync(1, "load", await scene.WriteArchiveAsync(foreign)))
            .ShouldContain($"the nodes are {ImageRecipe.OwnPlatform}");
        (await scene.PluginAsync(1, "load", good, "--as", "local.peili.invalid/peili-agent:1")).ShouldContain("NameReserved");
        (await scene.PluginAsync(3, "load", corrupt)).ShouldContain("does not match its digest");
        await scene.WaitUntilNothingIsLeftAsync();

        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(576, 1000)));
        var before = (await scene.ReadAsync()).Spec;
        await scene.PluginAsync(3, "load", corrupt);
        await scene.Cluster.ApplyMirrorAsync("default", new() { ["loadedImages"] = new JsonObject { ["maxSize"] = "6M" } });
        (await scene.PluginAsync(1, "load", good)).ShouldContain("spec.loadedImages.maxSize is 6M");

        var after = (await scene.ReadAsync()).Spec;
        after.Upload.ShouldBeNull();
        after.Content!.Digest.ShouldBe(before.Content!.Digest);

        await scene.Cluster.ApplyMirrorAsync("default", new() { ["loadedImages"] = new JsonObject { ["prefixes"] = new JsonArray() } });
        (await scene.PluginAsync(1, "load", good)).ShouldContain("no RegistryMirror allows loading");
        (await scene.ReadAsync()).IsAdmitted().ShouldBeTrue();
    }
}
