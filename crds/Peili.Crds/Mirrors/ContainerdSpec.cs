using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Paths of containerd on the nodes, and remediation of its configuration. Paths default to those of the node's flavor, such as k3s or eks-al2023.</summary>
public sealed record ContainerdSpec
{
    private const string OptionalPath = "^$|" + Patterns.HostPath;

    /// <summary>Path of containerd's socket, such as <c>/run/containerd/containerd.sock</c>. At most 107 characters.</summary>
    [Length(107)]
    [Pattern(OptionalPath, Patterns.HostPathMessage)]
    public string SocketPath { get; init => field = value ?? ""; } = "";

    /// <summary>Path of containerd's content store, such as <c>/var/lib/containerd/io.containerd.content.v1.content</c>. At most 512 characters.</summary>
    [Length(512)]
    [Pattern(OptionalPath, Patterns.HostPathMessage)]
    public string ContentPath { get; init => field = value ?? ""; } = "";

    /// <summary>Directory that config_path of containerd's registry configuration names, such as <c>/etc/containerd/certs.d</c>. At most 512 characters.</summary>
    [Length(512)]
    [Pattern(OptionalPath, Patterns.HostPathMessage)]
    public string HostsPath { get; init => field = value ?? ""; } = "";

    /// <summary>Path of containerd's configuration file, such as <c>/etc/containerd/config.toml</c>. At most 512 characters.</summary>
    [Length(512)]
    [Pattern(OptionalPath, Patterns.HostPathMessage)]
    public string ConfigPath { get; init => field = value ?? ""; } = "";

    /// <summary>
    /// Whether the operator repairs the configuration of containerd on nodes that need it. Disabled only reports the nodes and the remedy. Restart edits the configuration in a
    /// privileged pod and restarts containerd, one node at a time, control planes last. It stops when containers are lost or nodes fail.
    /// Off is the same as Disabled, and must be quoted in YAML. Defaults to Off.
    /// </summary>
    public RemediationMode Remediation { get; init; }
}
