using Peili.Crds;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>Real clients push to <c>kubectl peili load --listen</c>, and pods run the result.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class PushTests(SharedRealCluster shared)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Docker_logs_in_as_printed_and_pushes()
    {
        Assert.SkipUnless(OwnDocker.IsInstalled, "Docker is not on this machine (make setup)");
        await using var scene = await LoadScene.StartAsync(shared, "push-docker");
        await using var docker = OwnDocker.Start();
        await using var listener = await PushListener.StartAsync(scene.Cluster.Kubernetes, Cancellation);
        var name = $"{listener.Address}/push-docker:dev";
        var folder = Path.GetDirectoryName(KubernetesCluster.Busybox);

        var output = await docker.RunAsync($"""
            tar -chC {folder} busybox | docker import --change 'CMD ["/busybox", "echo", "from Docker"]' - {name}
            if docker push {name}; then exit 1; fi
            {listener.LoginCommand}
            docker push {name}
            """);

        output.ShouldContain($"digest: {(await scene.ReadAsync()).Spec.Content!.Digest}");
        (await scene.RunPodAsync(await FindNodeWithoutCopyAsync(scene), "Always")).ShouldBe("from Docker");
        (await docker.RunAsync($"docker tag {name} {name}2; docker push {name}2")).ShouldContain("Layer already exists");
    }

    [Fact]
    public async Task Crane_pushes_an_index_and_a_rebuild_with_their_digests_and_only_the_new_layer()
    {
        Assert.SkipWhen(Client.Crane.WhyNot is not null, Client.Crane.WhyNot ?? "");
        await using var scene = await LoadScene.StartAsync(shared, "push-crane");
        await using var listener = await PushListener.StartAsync(scene.Cluster.Kubernetes, Cancellation);
        var recipe = LoadScene.Recipe(601, 1) with { Layers = [new LayerRecipe(1_000_000) { Gzip = true }] };

        var (index, pushed) = await PushAsync(recipe.WithIndex(), "push-crane:dev");

        pushed.OutputOrThrow("crane push");
        (await scene.Cluster.KubectlAsync("get", "loadedimages", "-o", "jsonpath={..spec.image}")).ShouldBe(scene.Name);
        (await scene.ReadAsync()).Spec.Content!.Platforms.Count.ShouldBe(2);
        (await CraneAsync("digest", $"{listener.Address}/push-crane:dev")).OutputOrThrow("digest").Trim().ShouldBe(index.Root.Digest);
        var node = await FindNodeWithoutCopyAsync(scene);
        (await scene.RunPodAsync(node, "Always", $"{scene.Name}@{index.Root.Digest}")).ShouldBe("1 layers");

        var rebuilt = LoadScene.Recipe(601, 1, 1) with { Layers = [.. recipe.Layers, new LayerRecipe(1000)] };
        (await PushAsync(rebuilt, "push-crane:dev")).Result.Error.ShouldContain($"existing blob: {index.Layers[^1].Digest}");
        (await scene.RunPodAsync(node, "IfNotPresent")).ShouldBe("2 layers");

        // The client sends no layer of this one.
        (await PushAsync(recipe with { HasWrongDiffId = true }, "push-crane:dev")).Result.Error.ShouldContain("wrong diff ID");
        (await PushAsync(recipe, "quay.io/team/app:1")).Result.Error.ShouldContain("kubectl patch registrymirror default");
        (await CraneAsync("blob", $"{listener.Address}/push-crane@{index.Layers[^1].Digest}")).Error.ShouldContain("serves no layers");

        var ended = await listener.StopAsync(Cancellation);
        ended.OutputOrThrow("load --listen").ShouldContain($"{scene.Name}: sent 1 of 3 layers");
        ended.Error.ShouldBeEmpty();

        Task<CommandResult> CraneAsync(params string[] arguments) => listener.RunClientAsync(Client.Crane.Program, arguments, Cancellation);

        async Task<(BuiltImage Image, CommandResult Result)> PushAsync(ImageRecipe content, string name)
        {
            var image = await scene.Cluster.Machines.BuildAsync(content, Cancellation);
            return (image, await CraneAsync("push", await image.CompleteLayoutAsync(Cancellation), $"{listener.Address}/{name}"));
        }
    }

    [Fact]
    public async Task Crane_pushes_an_index_with_a_large_EROFS_entry_and_that_entry_is_stored()
    {
        Assert.SkipWhen(Client.Crane.WhyNot is not null, Client.Crane.WhyNot ?? "");
        await using var scene = await LoadScene.StartAsync(shared, "push-erofs");
        await using var listener = await PushListener.StartAsync(scene.Cluster.Kubernetes, Cancellation);
        EntryKind[] kinds = [EntryKind.Gzip, EntryKind.Erofs];
        var image = await IndexBuilder.BuildAsync(kinds, seed: 604, scene.PathOf("index"), Cancellation, layerSize: 5_000_000);

        string[] push = ["push", await image.CompleteLayoutAsync(Cancellation), $"{listener.Address}/push-erofs:dev"];
        (await listener.RunClientAsync(Client.Crane.Program, push, Cancellation)).OutputOrThrow("crane push");

        (await scene.ReadAsync()).Spec.Content!.Manifests.ShouldBe(image.Platforms.Select(entry => entry.Manifest.Digest));
    }

    [Fact]
    public async Task Skopeo_pushes_by_digest_to_a_path_that_begins_with_a_host()
    {
        Assert.SkipWhen(Tools.TryFind("skopeo") is null, "skopeo is not on this machine (make setup)");
        await using var scene = await LoadScene.StartAsync(shared, "push-skopeo");
        await using var listener = await PushListener.StartAsync(scene.Cluster.Kubernetes, Cancellation);
        var image = await scene.Cluster.Machines.BuildAsync(LoadScene.Recipe(602, 1000), Cancellation);
        var name = $"local.peili.invalid/team/push-skopeo@{image.Root.Digest}";
        var layout = await image.CompleteLayoutAsync(Cancellation);

        string[] copy = ["copy", "--preserve-digests", "--dest-tls-verify=false", $"oci:{layout}", $"docker://{listener.Address}/{name}"];
        (await listener.RunClientAsync("skopeo", ["--insecure-policy", .. copy], Cancellation)).OutputOrThrow("skopeo copy");

        (await scene.RunPodAsync(await FindNodeWithoutCopyAsync(scene, name), "Always", name)).ShouldBe("1 layers");
    }

    [Fact]
    public async Task Client_reads_back_what_any_run_has_accepted_and_a_second_push_leaves_no_second_name()
    {
        Assert.SkipWhen((Client.Crane.WhyNot ?? Client.Oras.WhyNot) is not null, "crane or oras is not on this machine (make setup)");
        await using var scene = await LoadScene.StartAsync(shared, "push-back");
        var image = await scene.Cluster.Machines.BuildAsync(LoadScene.Recipe(603, 1000).WithIndex(), Cancellation);
        var layout = await image.CompleteLayoutAsync(Cancellation);
        await using (var earlier = await PushListener.StartAsync(scene.Cluster.Kubernetes, Cancellation))
        {
            await CraneAsync(earlier, "push", layout, $"{earlier.Address}/push-back:dev");
        }

        await using var listener = await PushListener.StartAsync(scene.Cluster.Kubernetes, Cancellation);
        var repository = $"{listener.Address}/push-back";
        (await CraneAsync(listener, "config", $"{repository}:dev")).ShouldContain("diff_ids");
        await CraneAsync(listener, "push", layout, $"{repository}:dev");
        (await scene.ReadAsync()).Metadata.Annotations!.Keys.ShouldContain(LoadedImage.LoadedAtAnnotation);
        await CraneAsync(listener, "tag", $"{repository}:dev", "stable");

        var file = scene.PathOf("artifact.json");
        await File.WriteAllTextAsync(file, "{}", Cancellation);
        var sbomTag = $"{image.Root.Digest.Replace(':', '-')}.sbom";
        (await OrasAsync(sbomTag, "text/spdx+json", "application/vnd.oci.image.config.v1+json")).OutputOrThrow("oras push");
        (await OrasAsync("1.0", "application/tar+gzip", "application/vnd.cncf.helm.config.v1+json")).Error.ShouldContain("Helm chart");
        string[] typed = ["push", "--plain-http", "--disable-path-validation", "--artifact-type", "application/spdx+json"];
        (await listener.RunClientAsync(Client.Oras.Program, [.. typed, $"{repository}:parts", file], Cancellation)).OutputOrThrow("oras");

        (await CraneAsync(listener, "ls", repository)).Trim().Split('\n').ShouldBe(["dev", "parts", sbomTag, "stable"]);
        (await scene.Cluster.KubectlAsync("get", "loadedimages", "-o", "jsonpath={..spec.image}")).Split(' ')
            .ShouldBe([scene.Name, "local.peili.invalid/push-back:stable"], ignoreOrder: true);
        (await listener.StopAsync(Cancellation)).Output.ShouldContain($"{sbomTag}: accepted, but not stored");

        static async Task<string> CraneAsync(PushListener at, params string[] arguments) =>
            (await at.RunClientAsync(Client.Crane.Program, arguments, Cancellation)).OutputOrThrow("crane");

        Task<CommandResult> OrasAsync(string tag, string layerType, string configType) => listener.RunClientAsync(
            Client.Oras.Program,
            [
                "push", "--plain-http", "--disable-path-validation", "--config", $"{file}:{configType}",
                $"{repository}:{tag}", $"{file}:{layerType}",
            ],
            Cancellation);
    }

    private static async Task<KubernetesNode> FindNodeWithoutCopyAsync(LoadScene scene, string? name = null)
    {
        var holders = (await scene.ReadAsync(name)).Status!.Nodes;
        return scene.Cluster.Nodes.First(node => !holders.Contains(node.Name));
    }
}
