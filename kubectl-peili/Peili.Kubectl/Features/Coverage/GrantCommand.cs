using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Workloads;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Writes the command that pulls an image with the pull secrets of a workload, which gives them a grant.</summary>
/// <remarks>The pod has no <c>securityContext</c>, so a namespace with the Pod Security level <c>restricted</c> rejects it.</remarks>
internal static class GrantCommand
{
    private const int NameDigits = 8;

    public static string Create(Workload workload, string image, NodeGroup nodes)
    {
        var spec = new JsonObject { ["automountServiceAccountToken"] = false };
        if (workload.PullSecrets.Count > 0)
        {
            spec["imagePullSecrets"] = new JsonArray([.. workload.PullSecrets.Select(name => new JsonObject { ["name"] = name })]);
        }

        // The scheduler might choose a node without an agent.
        if (nodes.Nodes is [var node, ..])
        {
            spec["nodeName"] = node.Name;
        }

        var overrides = new JsonObject { ["spec"] = spec }.ToJsonString();
        string[] scope = workload.Namespace.Length > 0 ? [$"--namespace={workload.Namespace}"] : [];
        return ShellText.Join(
        [
            "kubectl", "run", NameOf($"{image} {overrides}"), .. scope, $"--image={image}", "--image-pull-policy=Always", "--restart=Never",
            $"--overrides={overrides}", "--command", "--", "true",
        ]);
    }

    /// <summary>Workloads that need the same pull get the same command, and all others another pod.</summary>
    private static string NameOf(string pull) =>
        $"grant-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(pull)))[..NameDigits]}";
}
