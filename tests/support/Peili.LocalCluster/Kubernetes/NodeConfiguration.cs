using System.Globalization;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Network;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>What the programs of a Kubernetes node are told.</summary>
internal static class NodeConfiguration
{
    /// <summary>The image of which every pod has a container that holds its namespaces.</summary>
    internal const string PauseImage = "peili.test/pause:1";

    private const string RuntimeEndpoint = "unix:///run/containerd/containerd.sock";

    /// <summary>The addresses of all pods.</summary>
    internal const string PodRange = "10.244.0.0/16";

    private static readonly string[] s_defaultDiskThresholds = ["--image-gc-high-threshold=85", "--eviction-hard=imagefs.available<15%"];

    /// <summary>The addresses of a node's pods.</summary>
    internal static string PodRangeOf(Machine machine) =>
        string.Create(CultureInfo.InvariantCulture, $"10.244.{machine.Address.GetAddressBytes()[^1]}.0/24");

    /// <summary>What a node runs when nobody says: the containerd that PEILI_CONTAINERD names, if this kubelet speaks to it, else the newest at hand that it speaks to.</summary>
    internal static ContainerdRelease Containerd =>
        ContainerdInstallation.Named is { } named && WhyNot(named) is null ? named
        : WhyNot(ContainerdRelease.V2_1) is null && ContainerdInstallation.WhyNot(ContainerdRelease.V2_1) is null ? ContainerdRelease.V2_1
        : ContainerdRelease.V1_6;

    /// <summary>Says in one line why kubelet cannot have this containerd, or null.</summary>
    internal static string? WhyNot(ContainerdRelease containerd) =>
        containerd == ContainerdRelease.V2_1 && KubernetesPrograms.Here.TryFind("kubelet") is { } kubelet && KubernetesRelease.Of(kubelet) is { SpeaksToContainerd2: false } release
            ? $"kubelet {release} does not speak to containerd 2: choose 1.6 or 1.7"
            : null;

    /// <summary>Adds what kubelet needs to the settings of a node's containerd.</summary>
    internal static ContainerdSettings Complete(ContainerdRelease release, ContainerdSettings settings) => settings with
    {
        // Without CAP_SYS_RESOURCE, nobody can be told to be killed later than containerd itself.
        ExtraToml = release == ContainerdRelease.V2_1
            ? $"""
               [plugins."io.containerd.cri.v1.images".pinned_images]
                 sandbox = "{PauseImage}"

               [plugins."io.containerd.cri.v1.runtime"]
                 restrict_oom_score_adj = true

               [plugins."io.containerd.cri.v1.runtime".cni]
                 bin_dirs = ["{ClusterPrograms.NetworkPlugins}"]
                 conf_dir = "/etc/cni/net.d"

               {settings.ExtraToml}
               """
            : $"""
               [plugins."io.containerd.grpc.v1.cri"]
                 sandbox_image = "{PauseImage}"
                 restrict_oom_score_adj = true

               [plugins."io.containerd.grpc.v1.cri".cni]
                 bin_dir = "{ClusterPrograms.NetworkPlugins}"
                 conf_dir = "/etc/cni/net.d"

               {settings.ExtraToml}
               """,
    };

    internal static string PodNetwork(Machine machine) =>
        $$"""
          {
            "cniVersion": "0.4.0",
            "name": "pods",
            "plugins": [
              {
                "type": "ptp",
                "ipam": {
                  "type": "host-local",
                  "dataDir": "/var/lib/cni/networks",
                  "ranges": [[{ "subnet": "{{PodRangeOf(machine)}}" }]],
                  "routes": [{ "dst": "0.0.0.0/0" }]
                }
              },
              { "type": "portmap", "capabilities": { "portMappings": true } }
            ]
          }
          """;

    /// <summary>Changed ConfigMaps and Secrets reach pods within seconds; how full this machine's disk is, is no reason to remove anything.</summary>
    /// <param name="authority">The file with the certificate of the cluster's authority.</param>
    /// <param name="group">The node's cgroup.</param>
    /// <param name="release">Kubelet's.</param>
    /// <param name="endpoint">Where its containerd listens.</param>
    internal static string Kubelet(string authority, string group, KubernetesRelease release, string endpoint = RuntimeEndpoint) =>
        $$"""
          apiVersion: kubelet.config.k8s.io/v1beta1
          kind: KubeletConfiguration
          authentication:
            anonymous: { enabled: false }
            webhook: { enabled: false }
            x509: { clientCAFile: "{{authority}}" }
          authorization: { mode: AlwaysAllow }
          cgroupDriver: cgroupfs
          cgroupRoot: /{{group}}
          enforceNodeAllocatable: []
          failSwapOn: false
          oomScoreAdj: 0
          syncFrequency: 5s
          volumePluginDir: /var/lib/kubelet/plugins
          imageGCHighThresholdPercent: 100
          imageMinimumGCAge: 1s
          evictionHard: { memory.available: 1Mi, nodefs.available: 0%, nodefs.inodesFree: 0%, imagefs.available: 0% }
          {{string.Join('\n', RuntimeSettings(release, endpoint))}}
          """;

    /// <summary>How kubelet of a release is told of its containerd by flags.</summary>
    internal static IEnumerable<string> RuntimeFlags(KubernetesRelease release, string endpoint = RuntimeEndpoint) =>
    [
        .. release.NamesRuntime ? ["--container-runtime=remote"] : Array.Empty<string>(),
        .. release.ConfiguresRuntime ? Array.Empty<string>() : [$"--container-runtime-endpoint={endpoint}"],
    ];

    /// <summary>What only kubelet of some releases has in its configuration.</summary>
    internal static IEnumerable<string> RuntimeSettings(KubernetesRelease release, string endpoint = RuntimeEndpoint) =>
    [
        .. release.ConfiguresRuntime ? [$"containerRuntimeEndpoint: {endpoint}"] : Array.Empty<string>(),
        .. release.JudgesCgroups ? ["failCgroupV1: false"] : Array.Empty<string>(),
        .. release.EarlyFeatures is { Count: > 0 } features ? [$"featureGates: {{ {string.Join(", ", features.Select(feature => $"{feature}: true"))} }}"] : Array.Empty<string>(),
    ];

    internal static IEnumerable<string> KubeletFlags(Machine machine, string kubeConfig, KubernetesNodeOptions options, KubernetesRelease release) =>
    [
        $"--kubeconfig={kubeConfig}",
        "--config=/var/lib/kubelet/config.yaml",
        "--root-dir=/var/lib/kubelet",
        "--cert-dir=/var/lib/kubelet/pki",
        $"--hostname-override={machine.Name}",
        $"--node-ip={machine.Address}",
        .. RuntimeFlags(release),
        .. options.ImageDiskSize is null ? [] : s_defaultDiskThresholds,
        $"--node-labels={string.Join(',', options.Labels.Select(label => $"{label.Key}={label.Value}"))}",
        $"--register-with-taints={string.Join(',', options.Taints)}",
        .. options.KubeletFlags,
    ];

    // The limits of connection tracking are this machine's, and stay as they are.
    internal static IEnumerable<string> ProxyFlags(Machine machine, string kubeConfig) =>
    [
        $"--kubeconfig={kubeConfig}",
        $"--hostname-override={machine.Name}",
        "--proxy-mode=iptables",
        $"--cluster-cidr={PodRange}",
        "--oom-score-adj=0",
        "--conntrack-max-per-core=0",
        "--conntrack-tcp-timeout-established=0",
        "--conntrack-tcp-timeout-close-wait=0",
    ];
}
