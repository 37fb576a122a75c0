using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery.Pipes;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>The pod whose eviction a drain waits for. Its label <see cref="RuleLabel"/> selects a PodDisruptionBudget.</summary>
internal static class GuardPod
{
    /// <summary>The name of the pods' application, and of the ConfigMap with their program.</summary>
    public const string Name = "peili-guard";

    public const string RuleLabel = "peili.dev/drain";

    private const string NameLabel = "app.kubernetes.io/name";

    /// <summary>The time at which the rule changed from <see cref="DrainRule.OneAtATime"/> to <see cref="DrainRule.Blocked"/>.</summary>
    private const string BlockedAtAnnotation = "peili.dev/blocked-at";

    /// <summary>A hash of the fields of spec.agent that the pod was created with. Admission may have changed the pod's own.</summary>
    private const string SettingsAnnotation = "peili.dev/settings";

    public static bool IsGuard(Pod pod) => pod.Metadata.Labels?.GetValueOrDefault(NameLabel) == Name;

    public static bool HasEnded(Pod pod) => pod.Status?.Phase is "Failed" or "Succeeded" || pod.Metadata.DeletionTimestamp is not null;

    /// <summary>Returns the two names that a node's guards alternate between. Fixed names make a repeated creation harmless.</summary>
    public static string[] NamesOn(string node)
    {
        var hash = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(node)))[..12];
        return [$"{Name}-{hash}-a", $"{Name}-{hash}-b"];
    }

    public static DrainRule RuleOf(Pod pod) =>
        Enum.TryParse<DrainRule>(pod.Metadata.Labels?.GetValueOrDefault(RuleLabel), out var rule) ? rule : DrainRule.None;

    /// <summary>Returns when the pod left the budget of healthy holders to be blocked; null if it never did.</summary>
    public static DateTimeOffset? BlockedAt(Pod pod)
    {
        var text = pod.Metadata.Annotations?.GetValueOrDefault(BlockedAtAnnotation);
        return DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var time) ? time : null;
    }

    /// <summary>Returns true if the pod was created with other settings. Guards of earlier releases have no record of theirs.</summary>
    public static bool IsOutdated(Pod pod, AgentSpec agent) =>
        pod.Metadata.Annotations?.GetValueOrDefault(SettingsAnnotation) is { } hash && hash != HashSettings(agent);

    /// <summary>Renders the merge patch that changes a pod's rule.</summary>
    public static JsonObject RenderRule(Pod pod, DrainRule rule, DateTimeOffset now)
    {
        var metadata = new JsonObject { ["labels"] = new JsonObject { [RuleLabel] = rule.ToString() } };
        if (RuleOf(pod) == DrainRule.OneAtATime && rule == DrainRule.Blocked)
        {
            metadata["annotations"] = new JsonObject { [BlockedAtAnnotation] = now.ToString("O", CultureInfo.InvariantCulture) };
        }

        return new JsonObject { ["metadata"] = metadata };
    }

    public static long SecondsOf(TimeSpan lifetime) => (long)Math.Ceiling(lifetime.TotalSeconds);

    /// <summary>Renders the ConfigMap. Without an argument, the program of pipe pods only sleeps.</summary>
    public static JsonObject RenderProgram(string inNamespace)
    {
        var map = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "ConfigMap" }.Named(inNamespace, Name, (NameLabel, Name));
        map["binaryData"] = new JsonObject
        {
            ["amd64"] = Convert.ToBase64String(PipeProgram.For("amd64")),
            ["arm64"] = Convert.ToBase64String(PipeProgram.For("arm64")),
        };
        return map;
    }

    /// <summary>Renders a pod without a rule. It has no priority class, because kubelet evicts other pods for a critical one.</summary>
    /// <param name="guard">Node, name and lifetime.</param>
    /// <param name="inNamespace">The operator's namespace.</param>
    /// <param name="defaultImage">The agents' default image. The node has its agent's image, so the pod needs no pull.</param>
    public static JsonObject Render(NewGuard guard, string inNamespace, string defaultImage)
    {
        var mirror = guard.Node.Mirror;
        var agent = mirror.Spec.Agent;
        var pod = Manifest.Read("guard.yaml").Named(inNamespace, guard.Name, (NameLabel, Name), (Node.MirrorLabel, mirror.Key.Name));
        AgentPod.Fill(pod, agent);
        pod["metadata"]!["annotations"]![SettingsAnnotation] = HashSettings(agent);

        // kubectl drain refuses a pod without a controller, and Cluster Autoscaler one whose controller it does not know.
        var owner = ReferenceTo(mirror);
        owner["controller"] = true;
        pod["metadata"]!["ownerReferences"] = new JsonArray(owner);
        pod["metadata"]!["annotations"]!["cluster-autoscaler.kubernetes.io/safe-to-evict"] = "true";

        var spec = pod["spec"]!.AsObject();
        spec.Remove("priorityClassName");
        spec["nodeName"] = guard.Node.Name;
        spec["activeDeadlineSeconds"] = SecondsOf(guard.Lifetime);
        spec["tolerations"]![0]!["tolerationSeconds"] = SecondsOf(guard.Lifetime);
        spec["volumes"]![0]!["configMap"]!["items"] =
            new JsonArray(new JsonObject { ["key"] = guard.Node.Node.Architecture, ["path"] = "sleep" });
        AgentPod.SetImage(spec["containers"]![0]!, agent.Image.Length > 0 ? agent.Image : defaultImage);
        return pod;
    }

    /// <summary>Returns an owner reference, by which Kubernetes deletes an object with its RegistryMirror.</summary>
    public static JsonObject ReferenceTo(RegistryMirror mirror) => new()
    {
        ["apiVersion"] = CrdKinds.RegistryMirror.ApiVersion,
        ["kind"] = CrdKinds.RegistryMirror.Kind,
        ["name"] = mirror.Key.Name,
        ["uid"] = mirror.Metadata.Uid,
    };

    private static string HashSettings(AgentSpec agent)
    {
        var used = new AgentSpec
        {
            Image = agent.Image,
            ImagePullSecrets = agent.ImagePullSecrets,
            Resources = agent.Resources,
            Labels = agent.Labels,
            Annotations = agent.Annotations,
        };
        return AppliedObjects.HashOf(JsonSerializer.SerializeToNode(used, CrdJson.Default.AgentSpec)!.AsObject());
    }
}
