using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>
/// The files, mounts and labels of a platform's nodes, as its sources or a recording have them. It imitates neither SELinux
/// nor the cloud's network.
/// </summary>
public sealed record ImitatedPlatform
{
    private static readonly string s_newRunc = Fetched.At("runc", "bin");

    public static ImitatedPlatform Aks { get; } = new()
    {
        Flavor = "aks",
        OsImage = "Ubuntu 24.04.3 LTS",
        KubeletFlags = ["--node-labels=kubernetes.azure.com/agentpool=pool1"],
    };

    /// <summary>Amazon Linux 2023 discards layers, and its config_path is a list.</summary>
    public static ImitatedPlatform Eks { get; } = new()
    {
        Flavor = "eks-al2023",
        OsImage = "Amazon Linux 2023.9",
        VersionSuffix = "-eks-1a2b3c4",
        Settings = new ContainerdSettings { DiscardUnpackedLayers = true, ConfigPathIsList = true },
    };

    /// <summary>With the agent as the mirror "*". SELinux lets no pod write certs.d; here another owner does that.</summary>
    public static ImitatedPlatform Bottlerocket { get; } = new()
    {
        Flavor = "eks-bottlerocket",
        OsImage = "Bottlerocket OS 1.60.0 (aws-k8s-1.34)",
        VersionSuffix = "-eks-1a2b3c4",
        Script = """
            mkdir -p /etc/containerd/certs.d/_default
            printf '[host."http://127.0.0.1:29950"]\ncapabilities = ["pull", "resolve"]\n' >/etc/containerd/certs.d/_default/hosts.toml
            chown -R 1:1 /etc/containerd
            """,
    };

    /// <summary>A node pool with the unused entry in registryHosts.</summary>
    public static ImitatedPlatform Gke { get; } = new()
    {
        Flavor = "gke",
        OsImage = "Container-Optimized OS from Google",
        VersionSuffix = "-gke.1000",
        HostsPath = "/etc/containerd/hosts.d",
        Settings = new ContainerdSettings { DiscardUnpackedLayers = true },
        Script = """
            mkdir -p /etc/containerd/hosts.d/unused.invalid
            printf "server = 'unused.invalid'\n[host.'https://unused.invalid']\n" >/etc/containerd/hosts.d/unused.invalid/hosts.toml
            """,
    };

    /// <summary>The hosts directory and cri.toml are read-only binds of writable ones, in a read-only directory.</summary>
    public static ImitatedPlatform Talos113 => TalosOf("1.13", "v1.13.9", """
        mount --bind -o ro etc/cri/conf.d/hosts /etc/cri/conf.d/hosts
        mount --bind -o ro etc/cri/conf.d/cri.toml /etc/cri/conf.d/cri.toml
        """);

    /// <summary>All files are in one read-only view of a writable directory.</summary>
    public static ImitatedPlatform Talos114 => TalosOf("1.14", "v1.14.0-rc.1", mounts: "");

    /// <summary>The reason why Talos cannot be imitated here, or null.</summary>
    public static string? WhyNoTalos => File.Exists(Path.Combine(s_newRunc, "runc"))
        ? null
        : Fetched.WhyNot(Fetched.At("runc")) ?? "runc 1.2 is not fetched (scripts/setup/fetch-runc)";

    /// <summary>The flavor that Peili must detect.</summary>
    public required string Flavor { get; init; }

    /// <summary>PRETTY_NAME in /etc/os-release, which kubelet reports.</summary>
    internal string OsImage { get; init; } = "";

    /// <summary>What the platform's kubelet appends to its version.</summary>
    internal string VersionSuffix { get; init; } = "";

    internal IReadOnlyList<string> KubeletFlags { get; init; } = [];

    internal string ConfigPath { get; init; } = "/etc/containerd/config.toml";

    internal string HostsPath { get; init; } = "/etc/containerd/certs.d";

    internal ContainerdSettings Settings { get; init; } = new();

    internal string? RuncFolder { get; init; }

    /// <summary>Runs on the node before containerd starts, in the node's folder.</summary>
    internal string Script { get; init; } = "";

    /// <summary>Returns the options of such a node.</summary>
    public KubernetesNodeOptions ToNodeOptions()
    {
        var options = new KubernetesNodeOptions { Platform = this, Settings = Settings };
        if (RuncFolder is null)
        {
            return options;
        }

        var path = $"{RuncFolder}:{ContainerdInstallation.Find(options.Containerd).SearchPath}";
        return options with { Settings = Settings with { Environment = new Dictionary<string, string> { ["PATH"] = path } } };
    }

    /// <summary>With the recorded cri.toml, less two settings for runc that need Talos itself. runc is 1.2 or newer.</summary>
    private static ImitatedPlatform TalosOf(string release, string version, string mounts)
    {
        const string generated = "/etc/cri/conf.d/cri.toml";
        var recorded = Checkout.PathOf("tests", "components", "Peili.NodeAgent.Tests", "Flavors", "Hosts", $"talos-{release}", "root");
        return new ImitatedPlatform
        {
            Flavor = "talos",
            OsImage = $"Talos ({version})",
            ConfigPath = "/etc/cri/containerd.toml",
            HostsPath = "/etc/cri/conf.d/hosts",
            Settings = new ContainerdSettings { Import = generated },
            RuncFolder = s_newRunc,
            Script = $"""
                mkdir -p etc/cri/conf.d/hosts /etc/cri
                grep -v -e base_runtime_spec -e ShimCgroup "{recorded}{generated}" >.{generated}
                mount --bind -o ro etc/cri /etc/cri
                {mounts}
                """,
        };
    }

    /// <summary>Changes a node's file system, and returns where its containerd has its files then.</summary>
    internal async Task<ContainerdPaths> ApplyAsync(Machine machine, ContainerdPaths paths, CancellationToken cancellationToken)
    {
        var script = $"""cd "$0"; rm /etc/os-release; echo 'PRETTY_NAME="{OsImage}"' >/etc/os-release""" + $"\n{Script}";
        (await machine.RunAsync("sh", ["-ec", script, paths.Prefix], cancellationToken)).OutputOrThrow($"imitating {Flavor}");
        return paths with { Configuration = ConfigPath, Hosts = HostsPath };
    }

    /// <summary>Returns the flags by which kubelet registers as such a node.</summary>
    internal async Task<IReadOnlyList<string>> ListKubeletFlagsAsync(CancellationToken cancellationToken)
    {
        if (VersionSuffix.Length == 0)
        {
            return KubeletFlags;
        }

        var printed = await Command.RunAsync(ClusterPrograms.Find("kubelet"), ["--version"], "", cancellationToken);
        var version = printed.OutputOrThrow("kubelet --version").Trim().Split(' ')[^1].Split('-', '+')[0];
        return [.. KubeletFlags, $"--version={version}{VersionSuffix}"];
    }
}
