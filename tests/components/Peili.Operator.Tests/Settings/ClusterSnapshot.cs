using System.Text.Json.Nodes;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Features.LoadedImages.Drains;
using Peili.Operator.Features.Page;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests.Settings;

/// <summary>Reads the operator's objects, the nodes and the agents' lists, as one line for each value.</summary>
internal static class ClusterSnapshot
{
    private const string InNamespace = $"namespaces/{OperatorScene.Namespace}";
    private const string Peili = "apis/peili.dev/v1alpha1";

    private static readonly string[] s_collections =
    [
        "api/v1/nodes", "api/v1/namespaces", $"api/v1/{InNamespace}/secrets", $"api/v1/{InNamespace}/configmaps",
        $"api/v1/{InNamespace}/services", $"api/v1/{InNamespace}/serviceaccounts", $"api/v1/{InNamespace}/pods",
        $"apis/apps/v1/{InNamespace}/daemonsets", $"apis/policy/v1/{InNamespace}/poddisruptionbudgets", $"{Peili}/nodemirrorstatuses",
    ];

    /// <summary>Fields that Kubernetes maintains, a guard's node, which is whichever got the copy, and when it was last blocked.</summary>
    private static readonly string[] s_ignored =
    [
        "status", "uid", "resourceVersion", "generation", "creationTimestamp", "managedFields", "deprecated.daemonset.template.generation",
        "nodeName", "peili.dev/blocked-at",
    ];

    public static async Task<string[]> ReadAsync(ApiObjects api, IEnumerable<SimulatedAgent> agents, CancellationToken cancellationToken)
    {
        var lines = agents.SelectMany(DescribeAgent).ToList();
        foreach (var collection in s_collections)
        {
            var items = await api.ListAsync(collection, cancellationToken);
            lines.AddRange(items.SelectMany(item => DescribeObject(Path.GetFileName(collection), item)));
        }

        foreach (var kind in new[] { "registrymirrors", "imagesets", "loadedimages" })
        {
            var items = await api.ListAsync($"{Peili}/{kind}", cancellationToken);
            lines.AddRange(items.SelectMany(item => DescribeStatus($"{kind}/{item["metadata"]!["name"]}", item["status"]!)));
        }

        return [.. lines.CountBy(line => line).Select(line => $"{line.Key} ({line.Value}x)").Order(StringComparer.Ordinal)];
    }

    private static IEnumerable<string> DescribeAgent(SimulatedAgent agent) =>
    [
        $"agent {agent.Node} is released: {agent.IsReleased}",
        $"agent {agent.Node} watches {agent.Watched}",
        $"agent {agent.Node} stages {agent.Staged.Images}",
        .. agent.LoadList.Images.Select(image => $"an agent pins {image.Digest}: {image.Keep}"),
    ];

    private static IEnumerable<string> DescribeObject(string kind, JsonObject item)
    {
        var name = (string)item["metadata"]!["name"]!;
        if (name == SavingsStore.Name)
        {
            // It is a history of counters.
            return [];
        }

        // Guards alternate between two names.
        item["metadata"]!.AsObject().Remove("name");
        var stableName = name.StartsWith(GuardPod.Name, StringComparison.Ordinal) ? GuardPod.Name : name;
        return [kind, $"{kind}/{stableName}", .. Flatten($"{kind}/{stableName}", item)];
    }

    private static IEnumerable<string> DescribeStatus(string name, JsonNode status)
    {
        var degraded = status["conditions"]?.AsArray().FirstOrDefault(condition => (string?)condition!["type"] == "Degraded");
        var images = status["images"]?.AsArray() ?? [];
        return
        [
            $"{name} is degraded: {degraded?["status"]} {degraded?["message"]}",
            .. images.Select(image => $"{name} has {image!["name"]}"),
            .. Flatten($"{name}.nodes", status["nodes"] as JsonObject),
            .. Flatten($"{name}.bootstrap", status["bootstrap"]),
            .. Flatten($"{name}.pullSecrets", status["pullSecrets"]),
        ];
    }

    private static IEnumerable<string> Flatten(string path, JsonNode? value) => value switch
    {
        null => [],
        JsonObject fields => fields.ExceptBy(s_ignored, each => each.Key).SelectMany(each => Flatten($"{path}.{each.Key}", each.Value)),
        JsonArray items => items.SelectMany((item, index) => Flatten($"{path}[{index}]", item)),
        _ => [$"{path}: {value.ToJsonString()}"],
    };
}
