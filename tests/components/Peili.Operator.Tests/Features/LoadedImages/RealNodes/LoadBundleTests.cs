using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>Bundles of distributions, and links that break.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class LoadBundleTests(SharedRealCluster shared)
{
    private const long Megabyte = 1_000_000;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Folder_loads_under_its_own_names_past_the_sandbox_and_a_broken_image_and_only_once()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-bundle");
        var cluster = scene.Cluster;
        var folder = Directory.CreateDirectory(scene.PathOf("bundle")).FullName;
        var proxy = await BuildAsync(scene, LoadScene.Recipe(610, 1000));
        var cilium = await BuildAsync(scene, LoadScene.Recipe(611, 1000, 1000).WithIndex());
        var broken = LoadScene.Recipe(612) with { Layers = [new LayerRecipe(1000) { Gzip = true }], HasWrongDiffId = true };
        var pinned = $"quay.invalid/cilium/cilium:v1@{cilium.Root.Digest}";
        await BuiltImage.WriteBundleAsync(
            $"{folder}/core.tar",
            [("k8s.invalid/broken:1", await BuildAsync(scene, broken)), ("k8s.invalid/pause:3", proxy), ("k8s.invalid/proxy:1", proxy)],
            Cancellation);
        await cilium.WriteOciArchiveAsync($"{folder}/network.tar", pinned, Cancellation);
        (await scene.ShellAsync($"gzip -1 {folder}/network.tar; ls {folder} >{folder}/list.txt")).OutputOrThrow("gzip");
        try
        {
            (await scene.PluginAsync(1, "load", folder)).ShouldContain("--allow-names");
            (await cluster.KubectlAsync("get", "loadedimages", "-o", "name")).ShouldBeEmpty();

            const string HelmValues = """peili.dev/helm-values={"loadedImages":{"prefixes":["local.peili.invalid"]}}""";
            await cluster.KubectlAsync("annotate", "registrymirror", "default", HelmValues);

            var output = await scene.PluginAsync(3, "load", folder, "--allow-names");

            output.ShouldMatch("Set registryMirrors.default.loadedImages.prefixes to .*local.peili.invalid.*quay.invalid/cilium/cilium");
            output.ShouldContain("RegistryMirror default: allowed quay.invalid/cilium/cilium\n");
            output.ShouldNotContain("allowed k8s.invalid/pause");
            output.ShouldContain("k8s.invalid/broken:1: its config has a wrong diff ID");
            output.ShouldContain("list.txt: skipped: it is no tar archive");
            output.ShouldContain("2 loaded, 2 skipped, 1 failed");
            var runs = cluster.Nodes.Select(node => scene.RunPodAsync(node, "IfNotPresent", pinned))
                .Append(scene.RunPodAsync(cluster.Nodes[0], "Always", "k8s.invalid/proxy:1"));
            (await Task.WhenAll(runs)).ShouldBe([.. cluster.Nodes.Select(_ => "2 layers"), "1 layers"]);

            await scene.PluginAsync(0, "save", "--file", scene.PathOf("backup.tar"));
            var again = await scene.PluginAsync(0, "load", $"{folder}/network.tar.gz", scene.PathOf("backup.tar"));
            again.Split('\n').Count(line => line.EndsWith("it is already loaded", StringComparison.Ordinal)).ShouldBe(2, again);
        }
        finally
        {
            await cluster.KubectlAsync("annotate", "registrymirror", "default", "peili.dev/helm-values-");
            await ResetLimitsAsync(cluster);
        }
    }

    [Fact]
    public async Task Remedies_for_seventy_repositories_and_for_the_budget_work_as_printed()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-seventy");
        var image = await BuildAsync(scene, LoadScene.Recipe(613, 1000));
        var names = Enumerable.Range(1, 70).Select(number => ($"vendor.invalid/parts/part{number}:1", image));
        await BuiltImage.WriteBundleAsync(scene.PathOf("seventy.tar"), [.. names], Cancellation);
        await image.WriteOciArchiveAsync(scene.PathOf("last.tar"), "vendor.invalid/parts/part70:1", Cancellation);
        try
        {
            await scene.Cluster.KubectlAsync(
                "patch", "registrymirror", "default", "--type=merge", "-p", """{"spec":{"loadedImages":{"maxSize":"1k"}}}""");
            var output = await scene.PluginAsync(1, "load", scene.PathOf("seventy.tar"));

            var patches = output.Split('\n').Where(line => line.Contains("kubectl patch", StringComparison.Ordinal)).ToList();
            patches.Count.ShouldBe(2, output);
            (await scene.ShellAsync(string.Join('\n', patches))).OutputOrThrow("the remedies");
            await scene.PluginAsync(0, "load", scene.PathOf("last.tar"));
        }
        finally
        {
            await ResetLimitsAsync(scene.Cluster);
        }
    }

    [Fact]
    public async Task Layer_that_is_larger_than_the_time_between_two_breaks_arrives_with_one_command()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-breaks");
        var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(614, 50 * Megabyte));
        await using var link = new ApiLink(scene.Cluster.Kubernetes) { BreaksEvery = 20 * Megabyte, BitsPerSecond = 400_000_000 };

        (await scene.PluginAsync(0, "load", archive, "--kubeconfig", link.KubeConfig)).ShouldContain("resuming after a failure");

        (await scene.RunPodAsync(scene.Cluster.Nodes[0], "Always")).ShouldBe("1 layers");
    }

    [Fact]
    public async Task Second_command_continues_within_the_layer_where_a_killed_one_ended()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-again");
        var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(615, 40 * Megabyte));
        await using var silent = new ApiLink(scene.Cluster.Kubernetes) { FallsSilentAfter = 35 * Megabyte };
        using (var first = scene.Cluster.Kubernetes.StartPlugin(["load", archive, "--kubeconfig", silent.KubeConfig]))
        {
            await Task.WhenAny(silent.Silent, first.WaitForExitAsync(Cancellation));
            first.Kill(entireProcessTree: true);
        }

        silent.Silent.IsCompleted.ShouldBeTrue();
        await using var link = new ApiLink(scene.Cluster.Kubernetes);

        await scene.PluginAsync(0, "load", archive, "--kubeconfig", link.KubeConfig);

        link.SentBytes.ShouldBeLessThan(35 * Megabyte);
    }

    private static Task<BuiltImage> BuildAsync(LoadScene scene, ImageRecipe recipe) =>
        scene.Cluster.Machines.BuildAsync(recipe, Cancellation);

    private static Task<string> ResetLimitsAsync(RealCluster cluster) =>
        cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", """{"spec":{"loadedImages":null}}""");
}
