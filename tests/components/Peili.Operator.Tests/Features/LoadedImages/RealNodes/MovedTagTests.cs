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
    public async Task Former_digest_stays_while_a_workload_names_it_and_others_go_at_once()
    {
        await using var scene = await LoadScene.StartAsync(shared, "moved-tag");
        await LoadAsync(621);
        var first = $"local.peili.invalid/moved-tag@{(await scene.ReadAsync()).Spec.Content!.Digest}";
        await scene.Cluster.KubectlAsync("create", "deployment", "later", "-n", "moved-tag", "--replicas=0", $"--image={first}");

        (await LoadAsync(622)).ShouldContain($"{first}: kept for");
        await LoadAsync(623);

        (await ListAsync()).ShouldBe([scene.Name, first], ignoreOrder: true);
        (await scene.RunPodAsync(scene.Cluster.Nodes[0], "Always", first)).ShouldBe("1 layers");

        await scene.Cluster.KubectlAsync("delete", "deployments,replicasets,pods", "--all", "-n", "moved-tag");
        await LoadAsync(623);
        (await ListAsync()).ShouldBe([scene.Name]);

        async Task<string> LoadAsync(int seed) =>
            await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(seed, 1000)));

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
            await SetBudgetAsync($"{first.Size + 1_000_000}");

            (await scene.PluginAsync(1, "load", rebuild)).ShouldContain("OverBudget");
            (await scene.ReadAsync()).Spec.Content!.Digest.ShouldBe(first.Digest);

            await scene.Cluster.KubectlAsync("delete", "deployments,replicasets", "--all", "-n", "moved-budget");
            await scene.PluginAsync(0, "load", rebuild);
        }
        finally
        {
            await SetBudgetAsync(null);
        }

        Task SetBudgetAsync(string? size)
        {
            var patch = new JsonObject { ["spec"] = new JsonObject { ["loadedImages"] = new JsonObject { ["maxSize"] = size } } };
            return scene.Cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", patch.ToJsonString());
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
}
