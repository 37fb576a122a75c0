using System.Diagnostics;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Runs the kubectl plugin of this checkout against a cluster.</summary>
public static class KubectlPlugin
{
    /// <summary>Runs <c>kubectl peili</c> as the administrator. It finds the kubectl on PATH, or else that of the servers.</summary>
    public static Task<CommandResult> PluginAsync(
        this KubernetesCluster cluster, IEnumerable<string> arguments, CancellationToken cancellationToken) =>
        Command.RunAsync("env", CommandOf(cluster, arguments), "", cancellationToken);

    /// <summary>Starts the same. The caller reads its output, and ends it.</summary>
    public static Process StartPlugin(this KubernetesCluster cluster, IEnumerable<string> arguments) =>
        Command.Start("env", CommandOf(cluster, arguments));

    private static string[] CommandOf(KubernetesCluster cluster, IEnumerable<string> arguments)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var path = $"{Environment.GetEnvironmentVariable("PATH")}:{Path.GetDirectoryName(ClusterPrograms.Find("kubectl"))}";
        return [$"KUBECONFIG={cluster.KubeConfig}", $"PATH={path}", Path.Combine(Checkout.Programs, "kubectl-peili"), .. arguments];
    }
}
