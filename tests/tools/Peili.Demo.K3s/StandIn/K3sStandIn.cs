using System.Formats.Tar;
using System.Text;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Security;

namespace Peili.Demo.K3s.StandIn;

/// <summary>
/// An image that behaves like k3s', for machines that reach no registry. It runs this machine's Kubernetes and containerd.
/// README.md lists what it imitates.
/// </summary>
internal static class K3sStandIn
{
    private const string Socket = "/run/k3s/containerd/containerd.sock";
    private const string Endpoint = $"unix://{Socket}";
    private const string FuseModule = "/usr/lib/python3/dist-packages/fusepy.py";

    private static readonly string[] s_programs =
        ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy"];

    /// <summary>The reason why it cannot run on this machine, or null.</summary>
    public static string? WhyNot => ClusterPrograms.WhyNot ?? ContainerdInstallation.WhyNot(NodeConfiguration.Containerd)
        ?? (File.Exists(FuseModule) ? null : "not installed: python3-fusepy (scripts/setup/install-packages)");

    /// <summary>Read-only mounts of its containers: the path on this machine, and the path in the container.</summary>
    public static IReadOnlyList<(string Source, string Target)> Mounts =>
    [
        ("/usr", "/usr"),
        ("/etc/alternatives", "/etc/alternatives"),
        (Path.GetDirectoryName(Containerd.Program)!, "/containerd"),
        .. s_programs.Select(program => (ClusterPrograms.Find(program), $"/kubernetes/{program}")),

        // The kubectl of Kubernetes 1.20 cannot build the kustomizations.
        (Tools.TryFind("kubectl") ?? ClusterPrograms.Find("kubectl"), "/kubernetes/kubectl"),
    ];

    /// <summary>The image's settings, as Dockerfile instructions.</summary>
    public static IReadOnlyList<string> Instructions { get; } =
    [
        """ENTRYPOINT ["/bin/sh", "/k3s.sh"]""",
        "ENV PATH=/kubernetes:/containerd:/usr/sbin:/usr/bin",
        "ENV KUBECONFIG=/etc/rancher/k3s/k3s.yaml",
        $"ENV CONTAINERD_ADDRESS={Socket}",
        "VOLUME /var/lib/rancher/k3s",
        "VOLUME /var/lib/kubelet",
        "VOLUME /var/log",
    ];

    private static ContainerdInstallation Containerd => ContainerdInstallation.Find(NodeConfiguration.Containerd);

    /// <summary>Writes the image's files as a tar archive.</summary>
    public static async Task WriteAsync(Stream output, CancellationToken cancellationToken)
    {
        await using var archive = new TarWriter(output, TarEntryFormat.Ustar, leaveOpen: true);
        foreach (var folder in new[] { "bin", "sbin", "lib", "lib64" })
        {
            var link = new UstarTarEntry(TarEntryType.SymbolicLink, folder) { LinkName = $"usr/{folder}" };
            await archive.WriteEntryAsync(link, cancellationToken);
        }

        foreach (var folder in new[] { "kubernetes", "root", "run", "tmp", "usr", "var/run" })
        {
            await archive.WriteEntryAsync(new UstarTarEntry(TarEntryType.Directory, folder), cancellationToken);
        }

        foreach (var script in new[] { "k3s.sh", "hosts_view.py" })
        {
            await WriteFileAsync(script, typeof(K3sStandIn).Assembly.GetManifestResourceStream(script)!);
        }

        using var authority = new CertificateAuthority();
        var release = ClusterPrograms.Release;
        await WriteTextAsync("etc/passwd", "root:x:0:0:root:/root:/bin/sh\n");
        await WriteTextAsync("etc/group", "root:x:0:\n");
        await WriteTextAsync("etc/openssl.cnf", "[req]\ndistinguished_name = name\n[name]\n");
        await WriteTextAsync("etc/k3s-authority/ca.crt", authority.Pem);
        await WriteTextAsync("etc/k3s-authority/ca.key", authority.KeyPem);
        await WriteTextAsync("etc/kubelet.yaml", NodeConfiguration.Kubelet("/etc/k3s-authority/ca.crt", "pods", release, Endpoint));
        await WriteTextAsync("etc/kubelet.flags", string.Join(' ', NodeConfiguration.RuntimeFlags(release, Endpoint)));
        await WriteTextAsync("etc/containerd.toml", Configuration(NodeConfiguration.Containerd));
        await WriteFileAsync("kubernetes/containerd", new MemoryStream(await WithK3sVersionAsync(Containerd, cancellationToken)));

        var images = Directory.CreateTempSubdirectory("peili-stand-in-");
        try
        {
            var pause = await KubernetesCluster.WritePauseImageAsync(images.FullName, cancellationToken);
            await archive.WriteEntryAsync(pause, "pause.tar", cancellationToken);
        }
        finally
        {
            images.Delete(recursive: true);
        }

        Task WriteTextAsync(string path, string text) => WriteFileAsync(path, new MemoryStream(Encoding.UTF8.GetBytes(text)));

        async Task WriteFileAsync(string path, Stream content)
        {
            await using (content)
            {
                var file = new UstarTarEntry(TarEntryType.RegularFile, path) { DataStream = content };
                file.Mode |= UnixFileMode.UserExecute;
                await archive.WriteEntryAsync(file, cancellationToken);
            }
        }
    }

    /// <summary>containerd's configuration. The script replaces <c>@node@</c> with the agent folder of the data directory.</summary>
    private static string Configuration(ContainerdRelease release)
    {
        var (version, images) = release == ContainerdRelease.V2_1 ? (3, "io.containerd.cri.v1.images") : (2, "io.containerd.grpc.v1.cri");
        return $"""
            version = {version}
            root = "@node@/containerd"
            state = "/run/k3s/containerd"

            [grpc]
              address = "{Socket}"

            [plugins."io.containerd.internal.v1.opt"]
              path = "@node@/containerd"

            {NodeConfiguration.Complete(release, new ContainerdSettings()).ExtraToml}
            [plugins."{images}".registry]
              config_path = "@node@/etc/containerd/certs.d"

            """;
    }

    /// <summary>A copy of the daemon whose version has k3s' suffix in place of Debian's, at the same length.</summary>
    private static async Task<byte[]> WithK3sVersionAsync(ContainerdInstallation containerd, CancellationToken cancellationToken)
    {
        var program = await File.ReadAllBytesAsync(containerd.Program, cancellationToken);
        if (containerd.Version.IndexOfAny(['+', '~']) is > 0 and var suffix)
        {
            var version = Encoding.ASCII.GetBytes(containerd.Version);
            var replacement = Encoding.ASCII.GetBytes($"{containerd.Version[..suffix]}-k3s1".PadRight(version.Length, '0'));
            while (program.AsSpan().IndexOf(version) is >= 0 and var at)
            {
                Array.Copy(replacement, 0, program, at, version.Length);
            }
        }

        return program;
    }
}
