using System.Net;
using System.Text.Json.Nodes;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Coverage.RealNodes;

/// <summary>A drawn workload at zero replicas, whose pod differs from its template by admission. The first two nodes hold images.</summary>
/// <param name="Name">Its name, which includes what was drawn.</param>
/// <param name="Kind">Deployment, StatefulSet, or ReplicaSet for a custom resource that owns one.</param>
/// <param name="Template">Its pod template.</param>
/// <param name="HasAllItNeeds">True if the draw left its pod a node with an agent, and a copy of each image.</param>
internal sealed record AdmittedWorkload(string Name, string Kind, JsonObject Template, bool HasAllItNeeds)
{
    /// <summary>The label and the taint of a node whose agent crashes.</summary>
    public const string Broken = "broken";

    /// <summary>The pull secret for private images.</summary>
    public const string Login = "login";

    private const string Busybox = "/app/busybox";

    /// <summary>Each is drawn at least once in a round: how the pod gets its image, and the state of that image.</summary>
    private static readonly (string Way, string State)[] s_first =
    [
        ("plain", "two-copies"), ("sidecar", "one-copy"), ("sidecar", "never-pulled"), ("rewritten", "two-copies"), ("rewritten", "lost"),
        ("plain", "deleted"), ("plain", "private"), ("volume", "one-copy"), (Broken, "two-copies"), ("plain", "never-pulled"),
    ];

    private static readonly string[] s_kinds = ["ReplicaSet", "Deployment", "StatefulSet"];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<IReadOnlyList<AdmittedWorkload>> DrawAsync(RealCluster cluster, int count, bool hasBrokenNode, Random random)
    {
        var held = await ArrangeAsync(cluster, "public/held", "two-copies", isVolume: false, random);
        var workloads = new List<AdmittedWorkload>();
        for (var number = 0; number < count; number++)
        {
            var way = s_first[number < s_first.Length ? number : random.Next(s_first.Length)].Way;
            var state = s_first[number < s_first.Length ? number : random.Next(s_first.Length)].State;
            var hasVolumes = KubernetesCluster.Release.HasImageVolumes && cluster.Nodes[0].Containerd.Release == ContainerdRelease.V2_1;
            way = (way == Broken && !hasBrokenNode) || (way == "volume" && !hasVolumes) ? "plain" : way;
            var name = $"w{number}-{way}-{state}";
            var repository = $"{(state == "private" ? UpstreamRegistry.PrivateRepositories : "public/")}{name}";
            var image = await ArrangeAsync(cluster, repository, state, way == "volume", random);
            var hasAllItNeeds = way != Broken && state is not ("lost" or "never-pulled");

            // The template's image suggests the opposite of what the admitted one does.
            var misleading = hasAllItNeeds ? $"{UpstreamRegistry.Host}/public/renamed:1" : held;
            var template = TemplateOf(name, way, image, way == "rewritten" ? misleading : held);
            workloads.Add(new AdmittedWorkload(name, s_kinds[number % s_kinds.Length], template, hasAllItNeeds));
        }

        return workloads;
    }

    /// <summary>Does what a service mesh or a pull-through cache would do, as the pod's annotations ask for.</summary>
    public static void Admit(JsonNode pod)
    {
        var containers = pod["spec"]!["containers"]!.AsArray();
        if ((string?)pod["metadata"]!["annotations"]?["rewritten"] is { } rewritten)
        {
            containers[0]!["image"] = rewritten;
        }

        if ((string?)pod["metadata"]!["annotations"]?["sidecar"] is { } sidecar)
        {
            var added = containers[0]!.DeepClone();
            added["name"] = "sidecar";
            added["image"] = sidecar;
            containers.Add(added);
        }
    }

    /// <summary>Returns the object. The owner of a ReplicaSet is of an unknown kind, so nothing collects it.</summary>
    public JsonObject Manifest(int replicas)
    {
        var metadata = new JsonObject { ["name"] = Name };
        var spec = new JsonObject
        {
            ["replicas"] = replicas,
            ["selector"] = new JsonObject { ["matchLabels"] = new JsonObject { ["app"] = Name } },
            ["template"] = Template.DeepClone(),
        };
        if (Kind == "StatefulSet")
        {
            spec["serviceName"] = Name;
        }

        if (Kind == "ReplicaSet")
        {
            metadata["ownerReferences"] = JsonNode.Parse(
                $$"""[{"apiVersion": "corp.test/v1", "kind": "Rollout", "name": "{{Name}}", "uid": "{{Name}}", "controller": true}]""");
        }

        return new JsonObject { ["apiVersion"] = "apps/v1", ["kind"] = Kind, ["metadata"] = metadata, ["spec"] = spec };
    }

    private static JsonObject TemplateOf(string name, string way, string image, string otherImage)
    {
        var template = JsonNode.Parse(
            $$"""
            {
              "metadata": {"labels": {"app": "{{name}}"}, "annotations": {"{{way}}": "{{image}}"} },
              "spec": {
                "automountServiceAccountToken": false,
                "imagePullSecrets": [{"name": "{{Login}}"}],
                "containers": [{
                  "name": "main", "image": "{{(way is "plain" or Broken ? image : otherImage)}}",
                  "command": ["{{Busybox}}", "sleep", "infinity"]
                }]
              }
            }
            """)!.AsObject();
        var spec = template["spec"]!;
        if (way == "volume")
        {
            spec["volumes"] = JsonNode.Parse($$"""[{"name": "data", "image": {"reference": "{{image}}"} }]""");
            spec["containers"]![0]!["volumeMounts"] = JsonNode.Parse("""[{"name": "data", "mountPath": "/data"}]""");
        }

        if (way == Broken)
        {
            spec["nodeSelector"] = new JsonObject { [Broken] = "true" };
            spec["tolerations"] = new JsonArray(new JsonObject { ["key"] = Broken, ["operator"] = "Exists" });
        }

        return template;
    }

    /// <summary>Publishes an image, and brings about its state. That of a volume is built for another platform.</summary>
    private static async Task<string> ArrangeAsync(RealCluster cluster, string repository, string state, bool isVolume, Random random)
    {
        var recipe = new ImageRecipe
        {
            Seed = random.Next(),
            Files = isVolume ? [] : [new ImageFile(Busybox[1..], KubernetesCluster.Busybox)],
            Layers = [new LayerRecipe(1000)],
            Platforms = [isVolume ? "linux/riscv64" : ImageRecipe.OwnPlatform],
        };
        var image = await cluster.Machines.PublishAsync(recipe, repository, "1", Cancellation);
        var first = random.Next(2);
        int[] holders = state switch
        {
            "never-pulled" => [],
            "one-copy" or "lost" => [first],
            _ => [first, 1 - first],
        };
        foreach (var containerd in holders.Select(holder => cluster.Nodes[holder].Containerd))
        {
            var credentials = state == "private" ? new NetworkCredential("node", "secret") : null;
            var pull = await containerd.PullAsync(image.ByTag, credentials, timeout: null, Cancellation);
            pull.Succeeded.ShouldBeTrue($"{image.ByTag}: {pull.Error}");
            if (state == "lost")
            {
                await containerd.RemoveImageAsync(image.ByTag, Cancellation);
            }
        }

        if (state == "deleted")
        {
            await cluster.Machines.Upstream.DeleteAsync(image, Cancellation);
        }

        return image.ByTag;
    }
}
