using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Features.ImageSets;

namespace Peili.Operator.Features.ProviderChecks;

/// <summary>The pod of a provider check. It has no secrets, and pulls one image that its node already has.</summary>
internal static class CheckPod
{
    public const string Label = "peili.dev/provider-check";

    /// <summary>kubelet may queue the pull behind others. The pod ends before the nodes may resolve its image again.</summary>
    public static readonly TimeSpan Deadline = TimeSpan.FromMinutes(2);

    public static bool IsCheck(Pod pod) => pod.Metadata.Labels?.ContainsKey(Label) == true;

    public static JsonObject Render(NamespacedName key, RegistryMirror mirror, Node node, string image)
    {
        var pod = PullPod.Render(key, (Label, "true"), node, [(PullPod.ContainerOf(image), image, AsksRegistry: true)], mirror.Spec.Agent);
        PullPod.SetOwner(pod, CrdKinds.RegistryMirror, mirror);
        pod["spec"]!["activeDeadlineSeconds"] = (int)Deadline.TotalSeconds;
        return pod;
    }

    /// <summary>Describes a change by admission after which the pull proves nothing; null if there is none.</summary>
    /// <param name="rendered">The result of <see cref="Render"/>.</param>
    /// <param name="admitted">The whole pod, as the API server has it.</param>
    public static string? FindChange(JsonObject rendered, ApiObject admitted)
    {
        var wanted = rendered["spec"]!;
        var spec = JsonObject.Create(admitted.Unknown!["spec"])!;
        if (spec["imagePullSecrets"] is JsonArray { Count: > 0 })
        {
            return "admission adds imagePullSecrets to the pod";
        }

        // A provider may exchange the token of the pod's service account.
        var wantedContainer = wanted["containers"]![0]!;
        var container = spec["containers"]!.AsArray().FirstOrDefault(other => JsonNode.DeepEquals(other!["name"], wantedContainer["name"]));
        var field = FindDifference(wanted, spec, "nodeName", "serviceAccountName")
            ?? FindDifference(wantedContainer, container, "image", "imagePullPolicy");
        return field is null ? null : $"admission changes the pod's {field}";
    }

    public static CheckResult ResultOf(PullResult pull) => pull switch
    {
        { IsPulled: true } => CheckResult.Pulled,
        { IsUnauthorized: true } => CheckResult.Denied,
        { IsNotFound: true } => CheckResult.NotFound,
        _ => CheckResult.Void,
    };

    private static string? FindDifference(JsonNode wanted, JsonNode? actual, params string[] fields) =>
        Array.Find(fields, field => !JsonNode.DeepEquals(wanted[field], actual?[field]));
}
