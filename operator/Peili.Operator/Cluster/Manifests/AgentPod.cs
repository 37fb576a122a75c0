using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;

namespace Peili.Operator.Cluster.Manifests;

/// <summary>What <c>spec.agent</c> says of every pod with the agents' image, those of cleanup and remediation included.</summary>
internal static class AgentPod
{
    /// <summary>Without an agent or a remedied containerd a node is worse off than without one more pod of a user's.</summary>
    private const string PriorityClass = "system-node-critical";

    // Opt out of service meshes: a sidecar keeps a pod from completing, and its traffic rules would apply to the host's network.
    private static readonly Dictionary<string, string> s_noMeshLabels = new()
    {
        ["sidecar.istio.io/inject"] = "false",
        ["istio.io/dataplane-mode"] = "none",
        ["kuma.io/sidecar-injection"] = "disabled",
    };

    private static readonly Dictionary<string, string> s_noMeshAnnotations = new()
    {
        ["linkerd.io/inject"] = "disabled",
        ["consul.hashicorp.com/connect-inject"] = "false",
    };

    /// <summary>Puts priority, pull secrets, labels and annotations into a pod, or the template of one.</summary>
    public static void Fill(JsonObject pod, AgentSpec agent)
    {
        Mark(pod, agent);
        var spec = pod["spec"]!.AsObject();
        spec["priorityClassName"] = agent.PriorityClassName.Length > 0 ? agent.PriorityClassName : PriorityClass;
        SetDefaultPullSecrets(pod, agent.ImagePullSecrets);
    }

    /// <summary>Sets the pull secrets of a pod that has none yet.</summary>
    public static void SetDefaultPullSecrets(JsonNode pod, IReadOnlyList<LocalObjectReference> secrets)
    {
        if (secrets.Count > 0)
        {
            pod["spec"]!["imagePullSecrets"] ??= new JsonArray([.. secrets.Select(secret => new JsonObject { ["name"] = secret.Name })]);
        }
    }

    /// <summary>Sets a container's image. No registry has those of <c>kubectl peili install</c>, so kubelet must not ask one.</summary>
    public static void SetImage(JsonNode container, string image)
    {
        container["image"] = image;
        if (OwnImages.IsOwn(image))
        {
            container["imagePullPolicy"] = "Never";
        }
    }

    /// <summary>Puts labels and annotations into a pod, which admission policies may require of every pod.</summary>
    public static void Mark(JsonObject pod, AgentSpec agent)
    {
        var metadata = pod["metadata"]!.AsObject();
        metadata["annotations"] ??= new JsonObject();
        Add(metadata["labels"]!.AsObject(), agent.Labels);
        Add(metadata["annotations"]!.AsObject(), agent.Annotations);
        Add(metadata["labels"]!.AsObject(), s_noMeshLabels);
        Add(metadata["annotations"]!.AsObject(), s_noMeshAnnotations);
    }

    /// <summary>What is the operator's stays so, for it would not know its pods otherwise; a pod with a flavor is an agent's.</summary>
    private static void Add(JsonObject own, IReadOnlyDictionary<string, string> more)
    {
        foreach (var (name, value) in more.Where(entry => !own.ContainsKey(entry.Key) && entry.Key != Node.FlavorLabel).ToArray())
        {
            own[name] = value;
        }
    }
}
