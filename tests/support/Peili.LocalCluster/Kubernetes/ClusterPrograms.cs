using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>Where the programs of a whole Kubernetes cluster are on this machine: in the folder that PEILI_KUBERNETES names, else where scripts/setup/fetch-kubernetes puts them.</summary>
internal static class ClusterPrograms
{
    /// <summary>Where Debian has the plugins that give pods their network.</summary>
    internal const string NetworkPlugins = "/usr/lib/cni";

    private static readonly string[] s_installed = ["iptables", "iptables-restore", "conntrack", "runc"];

    /// <summary>What is missing, in one line, or null.</summary>
    internal static string? WhyNot =>
        KubernetesPrograms.Here.WhyNot("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy", "kubectl", "busybox")
        ?? (s_installed.Where(program => Tools.TryFind(program) is null).ToList() is { Count: > 0 } missing ? $"not installed: {string.Join(", ", missing)} (make setup)"
            : !File.Exists(Path.Combine(NetworkPlugins, "ptp")) ? $"no network plugins in {NetworkPlugins} (make setup)"
            : null);

    /// <summary>The release of its nodes.</summary>
    internal static KubernetesRelease Release => KubernetesRelease.Of(Find("kubelet"));

    /// <summary>The path of a program, whether it is there or not.</summary>
    internal static string Find(string program) => KubernetesPrograms.Here.Find(program);
}
