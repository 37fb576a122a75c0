using System.Text.Json.Nodes;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>A tag is loaded again: what becomes of its former image, and of a load that is still running.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class MovedTagTests(SharedRealCluster shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Former_digests_go_only_if_room_is_short_and_all_workloads_of_Kubernetes_can_be_listed()
    {
        await using var scene = await LoadScene.StartAsync(shared, "moved-tag");
        var pipeline = await CreatePipelineAsync(scene);
        var first = await LoadAsync(621);
        var second = await LoadAsync(622);
        var third = await LoadAsync(623);

        third.Output.ShouldNotContain("cannot be listed");
        (await ListAsync()).ShouldBe([scene.Name, first.Name, second.Name], ignoreOrder: true);
        await scene.Cluster.KubectlAsync("create", "cronjob", "report", "-n=moved-tag", "--schedule=@yearly", $"--image={first.Name}");
        try
        {
            await SetBudgetAsync(scene, $"{(await scene.ReadAsync()).Spec.Content!.Size + 2_500_000}");
            var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(628, 1_000_000));
            await GrantListAsync(scene, "pods,replicationcontrollers,deployments,replicasets,statefulsets,daemonsets,jobs");

            var refusal = await scene.PluginAsync(1, "load", archive, "--kubeconfig", pipeline);

            refusal.ShouldMatch("cronjobs.batch, controllerrevisions.apps.*list-workloads");
            (await ListAsync()).ShouldBe([scene.Name, first.Name, second.Name], ignoreOrder: true);

            await GrantListAsync(scene, "cronjobs,controllerrevisions");
            var fourth = await LoadAsync(628);

            fourth.Output.ShouldContain($"{first.Name}: kept for CronJob moved-tag/report");
            fourth.Output.ShouldContain($"{second.Name}: unloaded to make room");
            fourth.Output.ShouldMatch("warning: .* cannot be listed: imagesets.peili.dev");
            fourth.Output.ShouldNotContain("could not check the room");
            (await ListAsync()).ShouldBe([scene.Name, first.Name, third.Name], ignoreOrder: true);
        }
        finally
        {
            await SetBudgetAsync(scene, null);
        }

        async Task<(string Name, string Output)> LoadAsync(int seed)
        {
            var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(seed, 1_000_000));
            var output = await scene.PluginAsync(0, "load", archive, "--kubeconfig", pipeline);
            return ($"local.peili.invalid/moved-tag@{(await scene.ReadAsync()).Spec.Content!.Digest}", output);
        }

        async Task<string[]> ListAsync() =>
            (await scene.Cluster.KubectlAsync("get", "loadedimages", "-o", "jsonpath={..spec.image}")).Split(' ');
    }

    [Fact]
    public async Task Former_digest_counts_against_the_budget_before_the_upload_only_if_it_will_stay()
    {
        await using var scene = await LoadScene.StartAsync(shared, "moved-budget");
        await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(626, 2_000_000)));
        var first = (await scene.ReadAsync()).Spec.Content!;
        var image = $"--image=local.peili.invalid/moved-budget@{first.Digest}";
        await scene.Cluster.KubectlAsync("create", "deployment", "later", "-n", "moved-budget", "--replicas=0", image);
        var rebuild = await scene.WriteArchiveAsync(LoadScene.Recipe(627, 2_000_000));
        try
        {
            await SetBudgetAsync(scene, $"{first.Size + 1_000_000}");

            (await scene.PluginAsync(1, "load", rebuild)).ShouldContain("OverBudget");
            (await scene.ReadAsync()).Spec.Content!.Digest.ShouldBe(first.Digest);

            await scene.Cluster.KubectlAsync("delete", "deployments,replicasets", "--all", "-n", "moved-budget");
            (await scene.PluginAsync(0, "load", rebuild)).ShouldContain($"{first.Digest}: unloaded to make room");
        }
        finally
        {
            await SetBudgetAsync(scene, null);
        }
    }

    [Fact]
    public async Task Load_that_resumes_after_a_later_one_has_finished_leaves_the_tag_alone()
    {
        await using var scene = await LoadScene.StartAsync(shared, "later-wins");
        var large = await scene.WriteArchiveAsync(LoadScene.Recipe(624, 20_000_000));
        var repaired = await scene.WriteArchiveAsync(LoadScene.Recipe(625, 1000));
        await using var link = new ApiLink(scene.Cluster.Kubernetes) { FallsSilentAfter = 5_000_000 };
        using var earlier = scene.Cluster.Kubernetes.StartPlugin(["load", large, "--kubeconfig", link.KubeConfig]);
        var errors = earlier.StandardError.ReadToEndAsync(Cancellation);
        await Task.WhenAny(link.Silent, earlier.WaitForExitAsync(Cancellation));

        await scene.PluginAsync(0, "load", repaired);
        var digest = (await scene.ReadAsync()).Spec.Content!.Digest;
        link.Reconnect();

        (await errors).ShouldContain("by somebody else meanwhile");
        (await scene.ReadAsync()).Spec.Content!.Digest.ShouldBe(digest);

        // The node keeps a broken upload for resumption. Completing it leaves the shared cluster clean.
        await scene.PluginAsync(0, "unload", scene.Name);
        await scene.PluginAsync(0, "load", large);
        await scene.PluginAsync(0, "unload", scene.Name);
        await scene.WaitUntilNothingIsLeftAsync();
    }

    [Fact]
    public async Task Load_succeeds_if_a_later_one_brings_the_same_image()
    {
        await using var scene = await LoadScene.StartAsync(shared, "same-twice");
        var archive = await scene.WriteArchiveAsync(LoadScene.Recipe(629, 10_000_000));
        await using var link = new ApiLink(scene.Cluster.Kubernetes) { FallsSilentAfter = 5_000_000 };
        var earlier = scene.PluginAsync(0, "load", archive, "--kubeconfig", link.KubeConfig);
        await Task.WhenAny(link.Silent, earlier);

        await scene.PluginAsync(0, "load", archive);
        link.Reconnect();

        (await earlier).ShouldContain("2 of 2 copies");
    }

    private static Task<string> SetBudgetAsync(LoadScene scene, string? size)
    {
        var patch = new JsonObject { ["spec"] = new JsonObject { ["loadedImages"] = new JsonObject { ["maxSize"] = size } } };
        return scene.Cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", patch.ToJsonString());
    }

    private static async Task GrantListAsync(LoadScene scene, string resources)
    {
        var first = resources.Split(',')[0];
        await scene.Cluster.KubectlAsync("create", "clusterrole", $"list-{first}", "--verb=list", $"--resource={resources}");
        await scene.Cluster.KubectlAsync("create", "clusterrolebinding", $"list-{first}", $"--clusterrole=list-{first}", "--user=pipeline");
        await RealCluster.IsTrueAsync(
            async () => (await scene.ShellAsync($"kubectl auth can-i list {first} -A --as=pipeline")).ExitCode == 0, "the role applies");
    }

    /// <summary>Returns the kubeconfig of a user that may load, but may not list workloads.</summary>
    private static async Task<string> CreatePipelineAsync(LoadScene scene)
    {
        var path = scene.PathOf("pipeline.json");
        var config = JsonNode.Parse(await scene.Cluster.KubectlAsync("config", "view", "--flatten", "--minify", "-o", "json"))!;
        config["users"]![0]!["user"]!["as"] = "pipeline";
        await File.WriteAllTextAsync(path, config.ToJsonString(), Cancellation);
        var granted = await scene.ShellAsync("""
            kubectl create clusterrolebinding pipeline --clusterrole=peili-image-loader --user=pipeline
            kubectl -n peili-system create role pipeline --verb=get,list,create --resource=pods,pods/portforward
            kubectl -n peili-system create rolebinding pipeline --role=pipeline --user=pipeline
            """);
        granted.OutputOrThrow("kubectl create");
        await RealCluster.IsTrueAsync(
            async () => (await scene.ShellAsync("kubectl auth can-i list pods -n peili-system --as=pipeline")).ExitCode == 0,
            "the role applies");
        return path;
    }
}
