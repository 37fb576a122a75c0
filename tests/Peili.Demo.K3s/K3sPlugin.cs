using System.Text.Json.Nodes;
using Peili.LocalCluster;

namespace Peili.Demo.K3s;

/// <summary>Runs the kubectl plugin in a pod of the agent's image, because the demo's plugin needs .NET and k3s has none.</summary>
internal static class K3sPlugin
{
    private const string Folder = "/peili/plugin";
    private const string Pod = "kubectl-peili";

    /// <summary>Runs <c>kubectl peili</c> as the administrator, and returns its output.</summary>
    internal static async Task<string> PluginAsync(this K3sCluster cluster, string command, CancellationToken cancellationToken)
    {
        var server = cluster.Nodes[0];
        var program = new FileInfo(Path.Combine(Checkout.Programs, "kubectl-peili"));
        var files = new DirectoryInfo(Path.GetDirectoryName((program.ResolveLinkTarget(returnFinalTarget: true) ?? program).FullName)!);
        await server.Container.CopyAsync(files, Folder, ct: cancellationToken);
        await server.RunAsync(
            cancellationToken,
            "sh",
            "-c",
            $"""
            set -e
            cp -L "$(command -v kubectl)" {Folder}/kubectl
            chmod +x {Folder}/kubectl {Folder}/kubectl-peili
            kubectl config view --raw --flatten >{Folder}/kubeconfig
            printf %s "$0" | kubectl create -f -
            """,
            Manifest(server, command).ToJsonString());
        await ClusterState.UntilAsync(
            $"kubectl peili {command} has ended",
            () => cluster.KubectlAsync($"get pod -n peili-system {Pod} -o jsonpath={{.status.phase}}", cancellationToken),
            phase => phase is "Succeeded" or "Failed",
            cancellationToken);
        var output = await cluster.KubectlAsync($"logs -n peili-system {Pod}", cancellationToken);
        await cluster.KubectlAsync($"delete pod -n peili-system {Pod}", cancellationToken);
        return output;
    }

    private static JsonObject Manifest(K3sNode server, string command) => new()
    {
        ["apiVersion"] = "v1",
        ["kind"] = "Pod",
        ["metadata"] = new JsonObject { ["name"] = Pod, ["namespace"] = "peili-system" },
        ["spec"] = new JsonObject
        {
            ["nodeName"] = server.Name,
            ["hostNetwork"] = true,
            ["restartPolicy"] = "Never",
            ["automountServiceAccountToken"] = false,
            ["volumes"] = new JsonArray(new JsonObject { ["name"] = "plugin", ["hostPath"] = new JsonObject { ["path"] = Folder } }),
            ["containers"] = new JsonArray(new JsonObject
            {
                ["name"] = "plugin",
                ["image"] = K3sImages.Programs[0],
                ["command"] = new JsonArray([.. $"{Folder}/kubectl-peili {command}".Split(' ').Select(word => JsonValue.Create(word))]),
                ["env"] = new JsonArray(Variable("PATH", Folder), Variable("HOME", Folder), Variable("KUBECONFIG", $"{Folder}/kubeconfig")),
                ["volumeMounts"] = new JsonArray(new JsonObject { ["name"] = "plugin", ["mountPath"] = Folder }),
            }),
        },
    };

    private static JsonObject Variable(string name, string value) => new() { ["name"] = name, ["value"] = value };
}
