using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubectl.Features.Install;

/// <summary>
/// Runs the operator on the host's network while no node has a pod network, so that the network plugin's own image can be loaded. The
/// next <c>install</c> that finds a pod network applies the plain manifest, which removes all of this.
/// </summary>
internal static class HostNetwork
{
    public const string Notice = "no node has a pod network yet, so the operator uses the host's network, with one replica and without "
        + "its page. Run install again when the network plugin runs";

    /// <summary>Beside the agents' ports. Other programs on a host often have the operator's usual ones, 8080 and 8081.</summary>
    private const int MetricsPort = 29955;
    private const int ProbePort = 29956;

    private static readonly ResourceKind<ApiObject> s_endpoints = ResourceKinds.Any("", "v1", "endpoints", "Endpoints", true);
    private static readonly ResourceKind<ApiObject> s_daemonSets = ResourceKinds.Any("apps", "v1", "daemonsets", "DaemonSet", true);

    /// <summary>Returns true if every node that could run the operator reports that it has no pod network.</summary>
    public static async Task<bool> IsNeededAsync(ApiClient client, IReadOnlyList<Node> candidates, CancellationToken cancellationToken)
    {
        if (candidates.Count == 0 || !candidates.All(node => node.Taints.Any(SeedNodes.IsTemporary)))
        {
            return false;
        }

        foreach (var node in candidates)
        {
            if (await client.GetAsync(CoreKinds.RawNode, node.Key, cancellationToken) is { } whole && !LacksPodNetwork(whole))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns an address of the API server if its Service may not work yet; null if kube-proxy runs.</summary>
    public static async Task<(string Host, int Port)?> FindApiServerAsync(ApiClient client, CancellationToken cancellationToken)
    {
        var proxy = await client.GetAsync(s_daemonSets, new NamespacedName("kube-system", "kube-proxy"), cancellationToken);
        if (proxy?.Field("status").Field("numberReady") is { ValueKind: JsonValueKind.Number } ready && ready.GetInt32() > 0)
        {
            return null;
        }

        // The network plugin may replace kube-proxy, or kube-proxy's image may be missing too.
        var endpoints = await client.GetAsync(s_endpoints, new NamespacedName("default", "kubernetes"), cancellationToken);
        foreach (var subset in endpoints?.Field("subsets").Items() ?? [])
        {
            if (subset.Items("addresses").FirstOrDefault().Text("ip") is { } address
                && subset.Items("ports").FirstOrDefault().Field("port") is { ValueKind: JsonValueKind.Number } port)
            {
                return (address, port.GetInt32());
            }
        }

        return null;
    }

    /// <summary>Changes the operator's Deployment.</summary>
    public static void Apply(IReadOnlyList<Manifest> manifests, (string Host, int Port)? apiServer)
    {
        // Two pods on one node would need the same ports.
        var deployment = Manifests.OperatorOf(manifests).Json["spec"]!;
        deployment["replicas"] = 1;
        deployment["strategy"] = new JsonObject { ["rollingUpdate"] = new JsonObject { ["maxSurge"] = 0, ["maxUnavailable"] = 1 } };

        var pod = Manifests.OperatorPodOf(manifests);
        pod["hostNetwork"] = true;
        OperatorTolerations.Add(pod, SeedNodes.TemporaryTaints);

        // The page has no authentication, and every process of the node could reach it.
        var container = pod["containers"]![0]!;
        container["args"] = new JsonArray(
            "run", "--no-page", $"--probe-address=127.0.0.1:{ProbePort}", $"--metrics-address=0.0.0.0:{MetricsPort}");
        container["livenessProbe"]!["httpGet"]!["host"] = "127.0.0.1";
        container["readinessProbe"]!["httpGet"]!["host"] = "127.0.0.1";
        foreach (var port in container["ports"]!.AsArray())
        {
            port!["containerPort"] = (string?)port["name"] == "health" ? ProbePort : MetricsPort;
        }

        if (apiServer is { } server)
        {
            var variables = container["env"]!.AsArray();
            variables.Add((JsonNode)new JsonObject { ["name"] = "KUBERNETES_SERVICE_HOST", ["value"] = server.Host });
            variables.Add((JsonNode)new JsonObject { ["name"] = "KUBERNETES_SERVICE_PORT", ["value"] = $"{server.Port}" });
        }
    }

    /// <summary>kubelet reports a missing plugin in the message of Ready. Clouds and some plugins set NetworkUnavailable.</summary>
    private static bool LacksPodNetwork(ApiObject node) => node.Field("status").Items("conditions").Any(
        condition => (condition.Text("type"), condition.Text("status")) switch
        {
            ("Ready", "False") => condition.Text("message")?.Contains("NetworkReady=false", StringComparison.Ordinal) == true,
            ("NetworkUnavailable", "True") => true,
            _ => false,
        });
}
