using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;

namespace Peili.Operator.Cluster.Manifests;

/// <summary>Pods that run a command of the agent once on a node, with the root of its host.</summary>
internal static class HostPod
{
    /// <summary>The job of the pod that changes containerd's configuration.</summary>
    public const string Remediate = "remediate";

    private const int LongestName = 253;

    /// <summary>Pods, as they are rendered.</summary>
    public static ResourceKind<ApiObject> Kind { get; } = ResourceKinds.Any("", "v1", "pods", "Pod", isNamespaced: true);

    /// <summary>The name of the pod that runs a command on a node.</summary>
    public static string NameOf(string command, string node) => $"peili-{command}-{node}" is var name && name.Length <= LongestName ? name : name[..LongestName].TrimEnd('-', '.');

    /// <summary>The manifest.</summary>
    /// <param name="command">The agent's command.</param>
    /// <param name="inNamespace">The operator's namespace.</param>
    /// <param name="mirror">The name of the RegistryMirror that it is for.</param>
    /// <param name="node">The node that it runs on.</param>
    /// <param name="agent">Priority class, pull secrets, labels and annotations.</param>
    /// <param name="image">The agents' image.</param>
    /// <param name="options">Options of the command.</param>
    public static JsonObject Render(string command, string inNamespace, string mirror, string node, AgentSpec agent, string image, params ReadOnlySpan<string> options)
    {
        var rendered = Manifest.Read("hostpod.yaml").Named(inNamespace, NameOf(command, node), (Node.MirrorLabel, mirror));

        // Not one of the agents: their service must not send anybody here.
        rendered["metadata"]!["labels"]!["app.kubernetes.io/name"] = $"peili-{command}";
        var spec = rendered["spec"]!;
        spec["nodeName"] = node;
        AgentPod.Fill(rendered, agent);
        var container = spec["containers"]![0]!;
        container["name"] = command;
        AgentPod.SetImage(container, image);
        var arguments = new JsonArray(command, "--host-root=/host");
        foreach (var option in options)
        {
            arguments.Add((JsonNode)option);
        }

        container["args"] = arguments;
        return rendered;
    }

    /// <summary>Why it did not succeed.</summary>
    public static string FailureOf(Pod pod) =>
        pod.Status?.ContainerStatuses?.Select(container => container.State?.Terminated).FirstOrDefault(ended => ended is not null) is { } terminated
            ? $"exit status {terminated.ExitCode}: {terminated.Message?.Trim()}"
            : pod.Status is { Phase: "Failed" } ended ? ended.Message ?? "its pod failed."
            : pod.Status is { Phase: "Succeeded" } ? "its pod succeeded, but the agent still finds the node incompatible."
            : $"its pod does not finish ({pod.Trouble ?? pod.Status?.Phase ?? "kubelet has not reported it"}).";
}
