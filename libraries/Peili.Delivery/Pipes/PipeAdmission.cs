using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Delivery.Pipes;

/// <summary>Renders a pipe pod, and finds by dry runs a form of it that the cluster admits unchanged.</summary>
internal static class PipeAdmission
{
    public const string OwnerLabel = "peili.dev/pipe-owner";

    private const int MaxAccountAttempts = 40;
    private static readonly TimeSpan s_accountInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>Returns the pod to create. Nothing is stored.</summary>
    /// <exception cref="DeliveryException">Admission rejects the pod, or would make kubelet pull its image.</exception>
    public static async Task<ApiObject> FindAsync(ApiClient client, PipeTarget target, string image, CancellationToken cancellationToken)
    {
        ApiException? rejection = null;
        foreach (var variant in VariantsOf(Render(target, image), target))
        {
            var pod = variant.Deserialize(CoreKinds.RawPod.TypeInfo)!;
            try
            {
                RequireUnchanged(await DryRunAsync(client, pod, cancellationToken), image);
                return pod;
            }
            catch (ApiException exception) when (exception.IsRefused)
            {
                rejection = exception;
            }
        }

        throw new DeliveryException(
            $"the cluster rejects the pod that copies images: {rejection!.Message.TrimEnd('.')}. Like the agents, it needs the host's "
            + $"network, containerd's socket and the image {image}. Allow that in the namespace {target.Namespace}. "
            + "If the policy requires a label, add it with kubectl peili install --pod-label KEY=VALUE",
            rejection)
        { IsPolicy = true };
    }

    private static JsonObject Render(PipeTarget target, string image)
    {
        var name = $"peili-pipe-{RandomNumberGenerator.GetHexString(10, lowercase: true)}";
        var pod = ManifestYaml.Read(typeof(PipeAdmission).Assembly, "pod.yaml")[0];
        var metadata = pod["metadata"]!;
        metadata["name"] = name;
        metadata["namespace"] = target.Namespace;
        metadata["annotations"] = new JsonObject(
            target.Agent.Annotations.Select(entry => KeyValuePair.Create(entry.Key, (JsonNode?)entry.Value)));
        metadata["labels"]![OwnerLabel] = target.Owner;
        foreach (var (key, value) in target.Agent.Labels)
        {
            metadata["labels"]![key] ??= value;
        }

        var spec = pod["spec"]!;
        spec["nodeName"] = target.Node.Name;
        spec["containers"]![0]!["image"] = image;
        spec["volumes"]![0]!["configMap"]!["name"] = name;
        spec["volumes"]![1]!["hostPath"]!["path"] = target.Socket;
        return pod;
    }

    /// <summary>A critical pod without requests also starts on a full node. Quotas may forbid the first, or demand the second.</summary>
    private static IEnumerable<JsonObject> VariantsOf(JsonObject pod, PipeTarget target)
    {
        var priority = target.Agent.PriorityClassName.Length > 0 ? target.Agent.PriorityClassName : "system-node-critical";
        foreach (var priorityClass in new[] { priority, "" })
        {
            var sized = pod.DeepClone().AsObject();
            sized["spec"]!["priorityClassName"] = priorityClass;
            var unsized = sized.DeepClone().AsObject();
            unsized["spec"]!["containers"]![0]!.AsObject().Remove("resources");
            yield return unsized;
            yield return sized;
        }
    }

    /// <summary>A new namespace gets its default ServiceAccount a moment later, and admits no pod until then.</summary>
    private static async Task<ApiObject> DryRunAsync(ApiClient client, ApiObject pod, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await client.DryRunCreateAsync(CoreKinds.RawPod, pod, cancellationToken);
            }
            catch (ApiException exception) when (
                attempt < MaxAccountAttempts
                    && exception.Message.Contains("serviceaccount \"default\" not found", StringComparison.Ordinal))
            {
                await Task.Delay(s_accountInterval, cancellationToken);
            }
        }
    }

    private static void RequireUnchanged(ApiObject admitted, string image)
    {
        var container = admitted.Field("spec").Items("containers").FirstOrDefault(item => item.Text("name") == PipePod.Container);
        if (container.Text("imagePullPolicy") is not "Never" and var policy)
        {
            throw new DeliveryException(
                $"admission sets imagePullPolicy to {policy}, as the plugin AlwaysPullImages does, so no pod can start without a registry")
            { IsPolicy = true };
        }

        if (container.Text("image") is var changed && changed != image)
        {
            throw new DeliveryException(
                $"admission changes the image {image} to {changed}, which the node lacks. "
                + $"Exempt the namespace {admitted.Metadata.Namespace} from that policy")
            { IsPolicy = true };
        }
    }
}
