using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.Walk.Tests.Machines;

/// <summary>The files that scripts/setup/fetch-machines and scripts/setup/fetch-kubernetes have fetched.</summary>
internal static class MachineFiles
{
    private const string Release = "1.34";

    private static readonly string s_folder = Fetched.At("machines", Release);

    /// <summary>The programs that fit the fetched kubeadm, whatever PEILI_KUBERNETES names.</summary>
    public static KubernetesPrograms Kubernetes { get; } = new(null, Fetched.At("kubernetes", Release));

    public static string? WhyNot
    {
        get
        {
            if (!Directory.Exists(s_folder))
            {
                return Fetched.WhyNot(s_folder) ?? "the Debian machines were not fetched (scripts/setup/fetch-machines)";
            }

            if (Tools.TryFind(SystemImages.Iptables) is null)
            {
                return "not installed: iptables (make setup)";
            }

            return Kubernetes.WhyNot([.. SystemImages.Servers, "kubelet", "kube-proxy", "kubectl", "etcd", "busybox"])
                ?? ContainerdInstallation.WhyNot(ContainerdRelease.V1_6)
                ?? ContainerdInstallation.WhyNot(ContainerdRelease.V2_1);
        }
    }

    /// <summary>Returns the path of a file of scripts/setup/fetch-machines.</summary>
    public static string PathOf(string name) => Path.Combine(s_folder, name);
}
