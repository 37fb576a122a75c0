using Peili.LocalCluster.Containerd;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>What a node of a <see cref="KubernetesCluster"/> runs, and how it registers.</summary>
public sealed record KubernetesNodeOptions
{
    /// <summary>Its containerd: what PEILI_CONTAINERD names, else the newest at hand. Kubelet before 1.23 speaks to no containerd 2.</summary>
    public ContainerdRelease Containerd { get; init; } = NodeConfiguration.Containerd;

    /// <summary>The configuration of its containerd.</summary>
    public ContainerdSettings Settings { get; init; } = new();

    /// <summary>
    /// Whether it has a systemd, on the system bus at /run/dbus, whose unit containerd.service is the node's containerd: what restarts containerd
    /// by way of its host finds one. Where <see cref="Systemd.SystemdHost.WhyNot"/> is null.
    /// </summary>
    public bool Systemd { get; init; }

    /// <summary>A shell script that runs on the node before kubelet starts. A node that has one gets no imported images.</summary>
    public string? UserData { get; init; }

    /// <summary>
    /// The size in bytes of a disk for containerd alone, on which kubelet has its default thresholds. Only the node sees its files.
    /// </summary>
    public long? ImageDiskSize { get; init; }

    /// <summary>The platform that it imitates; null for plain containerd.</summary>
    public ImitatedPlatform? Platform { get; init; }

    /// <summary>Labels it registers with.</summary>
    public IReadOnlyDictionary<string, string> Labels { get; init; } = new Dictionary<string, string>();

    /// <summary>Taints it registers with, each as <c>key=value:Effect</c>.</summary>
    public IReadOnlyList<string> Taints { get; init; } = [];

    /// <summary>Further flags of its kubelet.</summary>
    public IReadOnlyList<string> KubeletFlags { get; init; } = [];
}
