using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>Loaded images under the names of a registry that the nodes cannot reach.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class LoadedNameTests(SharedRealCluster shared)
{
    private const string Registry = "unreachable.test";

    [Fact]
    public async Task Names_by_tag_and_digest_run_without_an_outage_and_a_missing_name_gets_load_as_its_remedy()
    {
        await using var scene = await LoadScene.StartAsync(shared, "load-digest");
        var cluster = scene.Cluster;
        var unused = Enumerable.Range(1, LoadedImagesSpec.MaxPrefixes - 1).Select(number => $"other.test/vendor/part{number}");
        var prefixes = new JsonArray([.. unused.Append(Registry).Select(prefix => JsonValue.Create(prefix))]);
        var patch = new JsonObject { ["spec"] = new JsonObject { ["loadedImages"] = new JsonObject { ["prefixes"] = prefixes } } };
        await cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", patch.ToJsonString());
        try
        {
            const string ByTag = $"{Registry}/tagged:1";
            await scene.PluginAsync(0, "load", await scene.WriteArchiveAsync(LoadScene.Recipe(611, 6_000_000), ByTag));
            var tagged = await scene.ReadAsync(ByTag);
            var digest = tagged.Spec.Content!.Digest;
            await CreateAsync(cluster, tagged.Spec with { Image = $"{Registry}/pinned@{digest}" });
            var other = cluster.Nodes.First(node => !tagged.Status!.Nodes.Contains(node.Name));

            (await scene.RunPodAsync(other, "Always", $"{Registry}/pinned:v7@{digest}")).ShouldBe("1 layers");
            (await scene.RunPodAsync(other, "Always", ByTag)).ShouldBe("1 layers");

            await scene.DeployAsync("early", other);
            await RealCluster.IsTrueAsync(
                async () => (await cluster.PluginAsync("status")).Output.Contains("kubectl peili load ARCHIVE", StringComparison.Ordinal),
                "status has the remedy");
            using var http = other.Machine.CreateHttpClient();
            var agent = new Uri($"http://127.0.0.1:{new PortsSpec().Ops}/status");
            var status = JsonNode.Parse(await http.GetStringAsync(agent, TestContext.Current.CancellationToken))!;
            $"{status["upstreams"]}".ShouldNotContain(Registry);
        }
        finally
        {
            await cluster.KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", """{"spec":{"loadedImages":null}}""");
        }
    }

    private static async Task CreateAsync(RealCluster cluster, LoadedImageSpec spec)
    {
        var image =
            LoadedImage.Of(spec.Image) with { ApiVersion = CrdKinds.LoadedImage.ApiVersion, Kind = nameof(LoadedImage), Spec = spec };
        var json = JsonSerializer.Serialize(image, CrdJson.Default.LoadedImage);
        (await cluster.Kubernetes.KubectlAsync(["create", "-f", "-"], json, TestContext.Current.CancellationToken)).OutputOrThrow("create");
        await cluster.KubectlAsync("wait", "--for=condition=Ready", $"loadedimage/{image.Key.Name}");
    }
}
