using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Shared;

namespace Peili.Operator.Cluster.Manifests;

/// <summary>Resource requests and limits of the pods that the operator creates.</summary>
internal static class PodResources
{
    /// <summary>5,000 members and 20 transfers take half of it. There is no CPU limit: a throttled agent is slower than none.</summary>
    private const string MemoryLimit = "256Mi";

    private const string MemoryRequest = "64Mi";

    /// <summary>The agent's share of a node whose processors are full. With 20m, pulls there take up to five times as long.</summary>
    private const string CpuRequest = "100m";

    /// <summary>The agent's resources. Each default yields to the spec's other value, so that no request exceeds its limit.</summary>
    public static ResourceRequirements OfAgent(AgentSpec agent)
    {
        var limits = agent.Resources.Limits?.ToDictionary() ?? [];
        var requests = agent.Resources.Requests?.ToDictionary() ?? [];
        limits.TryAdd("memory", new[] { MemoryLimit, requests.GetValueOrDefault("memory", MemoryLimit) }.MaxBy(Quantity.Parse)!);
        foreach (var (name, request) in new[] { ("cpu", CpuRequest), ("memory", MemoryRequest) })
        {
            requests.TryAdd(name, new[] { request, limits.GetValueOrDefault(name, request) }.MinBy(Quantity.Parse)!);
        }

        return new ResourceRequirements { Limits = limits, Requests = requests };
    }

    /// <summary>
    /// Variants of a pod that runs once, for the API server to admit the first that it can. Without resources the pod fits on a full node
    /// and gets the defaults of a LimitRange. Its manifest's small ones satisfy a quota. The agent's are known to be admitted.
    /// </summary>
    public static IEnumerable<JsonObject> Variants(JsonObject pod, AgentSpec agent)
    {
        yield return With(pod, new ResourceRequirements());
        yield return pod;
        yield return With(pod, OfAgent(agent));
    }

    /// <summary>A copy of a pod whose containers have these resources.</summary>
    public static JsonObject With(JsonObject pod, ResourceRequirements resources)
    {
        var copy = pod.DeepClone().AsObject();
        foreach (var container in copy["spec"]!["containers"]!.AsArray())
        {
            container!["resources"] = ToJson(resources);
        }

        return copy;
    }

    public static JsonNode ToJson(ResourceRequirements resources) =>
        JsonSerializer.SerializeToNode(resources, CrdJson.Default.ResourceRequirements)!;
}
