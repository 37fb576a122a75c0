using System.Text.Json.Nodes;
using Peili.Crds;

namespace Peili.Bench.Operator;

/// <summary>Deployments as large as those of a Helm chart, and the ImageSets that select them.</summary>
internal static class WorkloadObjects
{
    public const int Namespaces = 100;

    /// <summary>One set holds at most 1,000 images.</summary>
    public const int Sets = 2;

    public static string NamespaceOf(int workload) => $"team-{workload % Namespaces}";

    public static string NameOf(int workload) => $"service-{workload}";

    public static string SetOf(int number) => $"running-{number % Sets}";

    public static string ImageOf(int image, int version) =>
        $"registry.example.com/team-{image % Namespaces}/service-{image}:v1.{version}.0";

    public static JsonObject Deployment(int workload, string image)
    {
        var labels = new JsonObject
        {
            ["app.kubernetes.io/name"] = NameOf(workload),
            ["app.kubernetes.io/instance"] = NameOf(workload),
            ["app.kubernetes.io/version"] = "1.0.0",
            ["app.kubernetes.io/managed-by"] = "Helm",
            ["helm.sh/chart"] = "service-1.0.0",
            ["images"] = SetOf(workload),
        };
        var container = new JsonObject
        {
            ["name"] = "main",
            ["image"] = image,
            ["env"] = new JsonArray(
                [.. Enumerable.Range(0, 8).Select(index => new JsonObject { ["name"] = $"SETTING_{index}", ["value"] = "on" })]),
            ["ports"] = new JsonArray(new JsonObject { ["containerPort"] = 8080 }),
            ["resources"] = new JsonObject { ["requests"] = new JsonObject { ["cpu"] = "100m", ["memory"] = "128Mi" } },
        };
        return new JsonObject
        {
            ["metadata"] = new JsonObject
            {
                ["name"] = NameOf(workload),
                ["namespace"] = NamespaceOf(workload),
                ["labels"] = labels,
                ["annotations"] = new JsonObject { ["meta.helm.sh/release-name"] = NameOf(workload) },
            },
            ["spec"] = new JsonObject
            {
                ["selector"] = new JsonObject { ["matchLabels"] = new JsonObject { ["app.kubernetes.io/name"] = NameOf(workload) } },
                ["template"] = new JsonObject
                {
                    ["metadata"] = new JsonObject { ["labels"] = labels.DeepClone() },
                    ["spec"] = new JsonObject { ["containers"] = new JsonArray(container) },
                },
            },
        };
    }

    /// <summary>A pod of a Deployment. Its status has to be written separately.</summary>
    public static JsonObject Pod(int workload, string image, int version)
    {
        var pod = Deployment(workload, image)["spec"]!["template"]!.DeepClone().AsObject();
        var hash = $"hash{version}";
        var replicaSet = $"{NameOf(workload)}-{hash}";
        var metadata = pod["metadata"]!;
        metadata["name"] = $"{replicaSet}-pod";
        metadata["namespace"] = NamespaceOf(workload);
        metadata["labels"]!["pod-template-hash"] = hash;
        metadata["ownerReferences"] = new JsonArray(new JsonObject
        {
            ["apiVersion"] = "apps/v1",
            ["kind"] = "ReplicaSet",
            ["name"] = replicaSet,
            ["uid"] = replicaSet,
            ["controller"] = true,
        });
        return pod;
    }

    public static JsonObject RunningStatus(string image)
    {
        var container = new JsonObject { ["name"] = "main", ["image"] = image, ["imageID"] = image, ["ready"] = true };
        return new JsonObject { ["status"] = new JsonObject { ["phase"] = "Running", ["containerStatuses"] = new JsonArray(container) } };
    }

    public static JsonObject ImageSet(int number) => new()
    {
        ["apiVersion"] = CrdKinds.ImageSet.ApiVersion,
        ["metadata"] = new JsonObject { ["name"] = SetOf(number) },
        ["spec"] = new JsonObject
        {
            ["workloads"] = new JsonObject { ["matchLabels"] = new JsonObject { ["images"] = SetOf(number) } },
            ["copies"] = 2,
        },
    };
}
