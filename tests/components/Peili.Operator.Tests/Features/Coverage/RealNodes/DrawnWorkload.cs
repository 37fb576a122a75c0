using System.Net;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Coverage.RealNodes;

/// <summary>A workload whose image is in a drawn state on three nodes, the last of which will be removed.</summary>
/// <param name="Name">Its name, which includes the state.</param>
/// <param name="Kind">Deployment, StatefulSet or Job.</param>
/// <param name="Image">The image in that state.</param>
/// <param name="MainImage">A safe image for the main container if an init container has the other one; otherwise null.</param>
/// <param name="PullPolicy">The pull policy of the image.</param>
/// <param name="Verdict">The verdict that the state implies.</param>
internal sealed record DrawnWorkload(string Name, string Kind, string Image, string? MainImage, string PullPolicy, string Verdict)
{
    private const string Busybox = "/app/busybox";

    /// <summary>The first is safe, so that others can use its image.</summary>
    private static readonly (string State, string Verdict)[] s_states =
    [
        ("two-copies", "Safe"), ("index", "Safe"), ("one-copy", "OneCopy"), ("by-digest", "OneCopy"), ("second-holder-gone", "OneCopy"),
        ("layers-spread", "OneCopy"), ("tag-moved", "OneCopy"), ("layer-missing", "Incomplete"), ("other-platform", "Incomplete"),
        ("holder-gone", "Incomplete"), ("never-pulled", "Incomplete"), ("tag-unknown", "Incomplete"), ("filtered", "NotMirrored"),
        ("other-registry", "NotMirrored"), ("private", "RefusedByPolicy"), ("policy-never", "RefusedByPolicy"),
    ];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The RegistryMirror that the states assume. The sandbox image is from peili.test.</summary>
    public static JsonObject MirrorSpec() => new()
    {
        ["registries"] = new JsonArray(UpstreamRegistry.Host, "peili.test"),
        ["filters"] = new JsonArray("-filtered:"),
        ["privateImages"] = "Refuse",
        ["publicImages"] = new JsonArray($"{UpstreamRegistry.Host}/public", "peili.test"),
    };

    /// <summary>Brings about every state once and some twice. The holders, kinds, containers and pull policies are drawn.</summary>
    public static async Task<IReadOnlyList<DrawnWorkload>> DrawAsync(RealCluster cluster, int count, Random random)
    {
        var workloads = new List<DrawnWorkload>();
        foreach (var (number, (state, verdict)) in s_states.Concat(random.GetItems(s_states, count - s_states.Length)).Index())
        {
            var name = $"w{number}-{state}";
            workloads.Add(new DrawnWorkload(
                name,
                random.GetItems(["Deployment", "StatefulSet", KubernetesCluster.Release.TakesRules ? "Job" : "Deployment"], 1)[0],
                await ArrangeAsync(cluster, name, state, random),
                number > 0 && random.Next(3) == 0 ? workloads[0].Image : null,
                state == "policy-never" ? "Never" : random.GetItems(["Always", "IfNotPresent"], 1)[0],
                verdict));
        }

        return workloads;
    }

    /// <summary>Returns the object, with one pod or with none.</summary>
    public JsonObject Manifest(bool isRunning)
    {
        var pod = new JsonObject
        {
            ["restartPolicy"] = Kind == "Job" ? "Never" : "Always",
            ["automountServiceAccountToken"] = false,
            ["initContainers"] = MainImage is null ? [] : new JsonArray(Container("init", Image, PullPolicy, "true")),
            ["containers"] = new JsonArray(
                Container("main", MainImage ?? Image, MainImage is null ? PullPolicy : "IfNotPresent", "sleep", "infinity")),
        };
        var spec = Kind == "Job"
            ? new JsonObject { ["suspend"] = !isRunning }
            : new JsonObject { ["replicas"] = isRunning ? 1 : 0, ["selector"] = new JsonObject { ["matchLabels"] = Labels() } };
        spec["template"] = new JsonObject { ["metadata"] = new JsonObject { ["labels"] = Labels() }, ["spec"] = pod };
        if (Kind == "StatefulSet")
        {
            spec["serviceName"] = Name;
        }

        return new JsonObject
        {
            ["apiVersion"] = Kind == "Job" ? "batch/v1" : "apps/v1",
            ["kind"] = Kind,
            ["metadata"] = new JsonObject { ["name"] = Name },
            ["spec"] = spec,
        };

        JsonObject Labels() => new() { ["app"] = Name };
    }

    private static JsonObject Container(string name, string image, string pullPolicy, params string[] arguments) => new()
    {
        ["name"] = name,
        ["image"] = image,
        ["imagePullPolicy"] = pullPolicy,
        ["command"] = new JsonArray([.. arguments.Prepend(Busybox).Select(word => JsonValue.Create(word))]),
    };

    /// <summary>Returns the name under which the workload uses the image.</summary>
    private static async Task<string> ArrangeAsync(RealCluster cluster, string name, string state, Random random)
    {
        var first = random.Next(2);
        var (one, other, leaving) = (cluster.Nodes[first], cluster.Nodes[1 - first], cluster.Nodes[2]);
        var repository = $"{(state == "private" ? UpstreamRegistry.PrivateRepositories : "public/")}{name}";
        var image = await PublishAsync();
        switch (state)
        {
            case "two-copies" or "index" or "filtered" or "private" or "policy-never":
                await PullAsync(image.ByTag, one, other);
                break;
            case "one-copy":
                await PullAsync(image.ByTag, one);
                break;
            case "by-digest":
                await PullAsync(image.ByTag, one);
                return image.ByDigest;
            case "second-holder-gone":
                await PullAsync(image.ByTag, one, leaving);
                break;
            case "layers-spread":
                await PullAsync(image.ByTag, one, other);
                await RemoveLayerAsync(one, image, 1);
                await RemoveLayerAsync(other, image, 2);
                break;
            case "tag-moved":
                // The newer digest lacks a layer, so the nodes resolve the tag to the older one.
                await PullAsync(image.ByTag, one);
                var newer = await PublishAsync();
                await PullAsync(newer.ByTag, other);
                await RemoveLayerAsync(other, newer, 1);
                break;
            case "layer-missing":
                await PullAsync(image.ByTag, one);
                await RemoveLayerAsync(one, image, random.Next(1, 3));
                break;
            case "other-platform":
                await CtrAsync(one, "content", "fetch", "--plain-http", "--platform", image.Image.Platforms[0].Platform, image.ByTag);
                break;
            case "holder-gone":
                await PullAsync(image.ByTag, leaving);
                break;
            case "tag-unknown":
                await PullAsync(image.ByDigest, one, other);
                break;
            case "other-registry":
                // Nothing listens on this port of the upstream's machine.
                var elsewhere = image.ByTag.Replace(":5000/", ":5001/", StringComparison.Ordinal);
                await PullAsync(image.ByTag, one);
                await CtrAsync(one, "images", "tag", image.ByTag, elsewhere);
                return elsewhere;
        }

        return image.ByTag;

        Task<PushedImage> PublishAsync()
        {
            var recipe = new ImageRecipe
            {
                Seed = random.Next(),
                Files = [new ImageFile(Busybox[1..], KubernetesCluster.Busybox)],
                Layers = [new LayerRecipe(1000), new LayerRecipe(2000)],
            };
            return cluster.Machines.PublishAsync(
                state is "index" or "other-platform" ? recipe.WithIndex() : recipe, repository, "1", Cancellation);
        }

        async Task PullAsync(string reference, params KubernetesNode[] nodes)
        {
            foreach (var node in nodes)
            {
                var credentials = state == "private" ? new NetworkCredential("node", "secret") : null;
                var pull = await node.Containerd.PullAsync(reference, credentials, timeout: null, Cancellation);
                pull.Succeeded.ShouldBeTrue($"{reference} on {node.Name}: {pull.Error}");
            }
        }
    }

    private static Task RemoveLayerAsync(KubernetesNode node, PushedImage image, int layer) =>
        CtrAsync(node, "content", "rm", image.Image.Layers[layer].Digest);

    private static async Task CtrAsync(KubernetesNode node, params string[] arguments) =>
        (await node.Containerd.RunCtrAsync(arguments, Cancellation)).OutputOrThrow($"ctr {string.Join(' ', arguments)}");
}
