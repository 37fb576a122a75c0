using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Runs the kubectl plugin of this checkout against a cluster.</summary>
public static class KubectlPlugin
{
    /// <summary>Runs <c>kubectl peili</c> as the administrator. It finds the kubectl on PATH, or else that of the servers.</summary>
    public static Task<CommandResult> PluginAsync(
        this KubernetesCluster cluster, IEnumerable<string> arguments, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        var path = $"{Environment.GetEnvironmentVariable("PATH")}:{Path.GetDirectoryName(ClusterPrograms.Find("kubectl"))}";
        return Command.RunAsync(
            "env",
            [$"KUBECONFIG={cluster.KubeConfig}", $"PATH={path}", Path.Combine(Checkout.Programs, "kubectl-peili"), .. arguments],
            "",
            cancellationToken);
    }
}
