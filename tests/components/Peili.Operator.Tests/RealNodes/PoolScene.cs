using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using Peili.Crds;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.Features.LoadedImages.RealNodes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>A cluster with pools, and three images: a public and a private one with one holder each, and a loaded one with two.</summary>
internal sealed class PoolScene(RealCluster cluster, PoolScene.Held app, PoolScene.Held secret, PoolScene.Held model)
{
    private const string WithoutSecret = "private image without its secret";

    private static readonly NetworkCredential s_login = new("node", "secret");

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The second node gets the public image, the third the private one, and the last two the loaded one.</summary>
    public static async Task<PoolScene> FillAsync(RealCluster cluster)
    {
        var nodes = cluster.Nodes;
        var app = await cluster.Machines.PublishAsync(ImageRecipe.OneLayer(1, 200_000), "team/app", "1", Cancellation);
        var secret = await cluster.Machines.PublishAsync(
            ImageRecipe.OneLayer(2, 200_000), $"{UpstreamRegistry.PrivateRepositories}app", "1", Cancellation);
        await cluster.PullAsync(1, app.ByTag);
        (await nodes[2].Containerd.PullAsync(secret.ByTag, s_login, null, Cancellation)).Error.ShouldBeNull();

        var built = await cluster.Machines.BuildAsync(ImageRecipe.OneLayer(3, 200_000), Cancellation);
        var model = new PushedImage(built, LoadedImageNames.DefaultDomain, "model", "1");
        var archive = Path.Combine(cluster.Machines.Directory, "model.tar");
        await built.WriteOciArchiveAsync(archive, model.ByTag, Cancellation);
        await cluster.KubectlAsync("cordon", nodes[0].Name, nodes[1].Name);
        (await cluster.PluginAsync("load", archive)).OutputOrThrow("load");
        await cluster.KubectlAsync("uncordon", nodes[0].Name, nodes[1].Name);

        await RealCluster.IsTrueAsync(
            async () => (await ReadStatusesAsync(cluster)).Sum(status => status.Grants?.Everybody + status.Grants?.Credentials) >= 2,
            "both pulled images have a grant");
        return new PoolScene(cluster, new(app, nodes[1]), new(secret, nodes[2]), new(model, nodes[2], nodes[3]));
    }

    /// <summary>Applies the RegistryMirror of the nodes with the label <c>pool=NAME</c>, or <c>system</c> for all others.</summary>
    public static Task ApplyPoolAsync(RealCluster cluster, string name, string settings)
    {
        var spec = JsonNode.Parse(settings)!.AsObject();

        // The disk of this machine may be full to any degree.
        spec["keepLayers"] = new JsonObject { ["releasePercent"] = 100 };
        if (name != "system")
        {
            spec["nodeSelector"] = new JsonObject { ["pool"] = name };
            spec["priority"] = 10;
        }

        return cluster.ApplyMirrorAsync(name, spec);
    }

    /// <summary>Waits until every pool is rolled out, and each node mirrors in the given pool.</summary>
    public static async Task WaitForPoolsAsync(RealCluster cluster, params string[] pools)
    {
        await RealCluster.IsTrueAsync(
            async () => (await ListAsync(cluster, "registrymirrors", CrdJson.Default.RegistryMirror)).TrueForAll(IsRolledOut)
                && (await ReadStatusesAsync(cluster)).Where(Mirrors).Select(status => status.Mirror).SequenceEqual(pools),
            $"the nodes mirror in {string.Join(", ", pools)}");

        static bool Mirrors(NodeMirrorStatusStatus status) => status.Conditions.Any(one => one is { Type: "Ready", Status: "True" });

        static bool IsRolledOut(RegistryMirror mirror) => mirror.Status?.Conditions.Any(
            one => one is { Type: "Progressing", Reason: "RolledOut" } && one.ObservedGeneration == mirror.Metadata.Generation) == true;
    }

    /// <summary>Returns the nodes that have a pin of a loaded image.</summary>
    public async Task<List<string>> ListPinningNodesAsync()
    {
        var names = new List<string>();
        foreach (var node in cluster.Nodes)
        {
            if ((await LoadScene.CtrAsync(node, "images", "ls", "-q")).Contains("peili.invalid/pinned", StringComparison.Ordinal))
            {
                names.Add(node.Name);
            }
        }

        return names;
    }

    /// <summary>Switches the registry off, and lets each node pull each image once.</summary>
    /// <returns>The pulls that succeed, each as <c>NODE: IMAGE</c>. Afterwards only the holders have the images.</returns>
    public async Task<List<string>> PullInOutageAsync()
    {
        foreach (var held in new[] { app, secret, model })
        {
            var references = held == model ? held.Image.Image.Blobs.Select(blob => blob.Digest) : held.Image.References;
            for (var node = 0; node < cluster.Nodes.Count; node++)
            {
                await cluster.WaitAnnouncedAsync(node, held.Holders[0].Name, references);
            }
        }

        (string Name, Held Held, NetworkCredential? Login)[] pulls =
            [("public image", app, null), (WithoutSecret, secret, null), ("private image", secret, s_login), ("loaded image", model, null)];
        var succeeded = new List<string>();
        await cluster.Machines.Upstream.StopAsync();
        foreach (var node in cluster.Nodes)
        {
            foreach (var (name, held, login) in pulls)
            {
                var result = await node.Containerd.PullAsync(held.Image.ByTag, login, null, Cancellation);
                TestContext.Current.TestOutputHelper?.WriteLine($"{node.Name}: {name}: {result.Error ?? "pulled"}");
                if (result.Succeeded)
                {
                    succeeded.Add($"{node.Name}: {name}");
                    await RemoveUnlessHolderAsync(node, held);
                }
            }
        }

        await cluster.Machines.Upstream.StartAsync(Cancellation);
        return succeeded;
    }

    /// <summary>A further copy would hide the loss of the holder's.</summary>
    private static async Task RemoveUnlessHolderAsync(KubernetesNode node, Held held)
    {
        if (!held.Holders.Contains(node))
        {
            await node.Containerd.RemoveImageAsync(held.Image.ByTag, Cancellation);
            await RealCluster.IsTrueAsync(
                () => Task.FromResult(!node.Containerd.Content.Has(held.Image.Image.Layers[^1])), $"{node.Name} has deleted the layer");
        }
    }

    private static async Task<IEnumerable<NodeMirrorStatusStatus>> ReadStatusesAsync(RealCluster cluster) =>
        (await ListAsync(cluster, "nodemirrorstatuses", CrdJson.Default.NodeMirrorStatus))
            .Select(node => node.Status).OfType<NodeMirrorStatusStatus>();

    private static async Task<List<T>> ListAsync<T>(RealCluster cluster, string kind, JsonTypeInfo<T> type) =>
        [.. JsonElement.Parse(await cluster.KubectlAsync("get", kind, "-o", "json")).GetProperty("items").EnumerateArray()
            .Select(item => item.Deserialize(type)!)];

    /// <summary>An image, and the nodes that keep it.</summary>
    internal sealed record Held(PushedImage Image, params KubernetesNode[] Holders);
}
