using Peili.Containerd;
using Peili.Containerd.Configuration;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.Walk.Tests.Support;

namespace Peili.Walk.Tests.Machines;

/// <summary>Packs the images of registry.k8s.io that kubeadm and containerd pull, from the fetched programs.</summary>
internal sealed class SystemImages(Site site)
{
    public const string Registry = "registry.k8s.io";
    public const string Iptables = "xtables-nft-multi";

    public static readonly string[] Servers = ["kube-apiserver", "kube-controller-manager", "kube-scheduler"];

    // Debian has etcd 3.5, which lacks two flags that kubeadm passes to 3.6.
    private const string EtcdWrapper =
        """
        #!/bin/busybox sh
        for flag; do
            shift
            case $flag in
                --feature-gates=* | --watch-progress-notify-interval=*) ;;
                *) set -- "$@" "$flag" ;;
            esac
        done
        exec /opt/etcd --unsafe-no-fsync "$@"
        """;

    // conda-forge's CoreDNS rejects the "disable" lines of kubeadm's Corefile.
    private const string CoreDnsWrapper =
        """
        #!/bin/busybox sh
        /bin/busybox grep -v ' disable ' /etc/coredns/Corefile >/dev/shm/Corefile
        exec /opt/coredns -conf /dev/shm/Corefile
        """;

    private static readonly string[] s_iptablesNames =
        ["iptables", "iptables-save", "iptables-restore", "ip6tables", "ip6tables-save", "ip6tables-restore"];

    /// <summary>Publishes the images in the site's registry. Returns their Kubernetes version, such as v1.34.3.</summary>
    public async Task<string> PublishAsync(IEnumerable<ContainerdRelease> releases)
    {
        var version = (await KubeadmAsync("version", "--output", "short")).Trim();
        var listed = await KubeadmAsync("config", "images", "list", "--kubernetes-version", version);
        foreach (var reference in listed.Split('\n', StringSplitOptions.RemoveEmptyEntries).Union(releases.Select(SandboxImageOf)))
        {
            var parts = reference[$"{Registry}/".Length..].Split(':');
            var (repository, tag) = (parts[0], parts[1]);
            await site.Cluster.PublishAsync(await RecipeOfAsync(repository), repository, tag, Site.Cancellation);
        }

        return version;
    }

    private static string SandboxImageOf(ContainerdRelease release)
    {
        var version = ContainerdInstallation.Find(release).Version;
        ReleaseNumber.TryParse(version, out var number).ShouldBeTrue(version);
        return number.DefaultSandboxImage;
    }

    private async Task<ImageRecipe> RecipeOfAsync(string repository)
    {
        var empty = new ImageRecipe { Seed = 0, Layers = [] };
        switch (repository)
        {
            case "pause":
                // As the real one: no shell, and not root. Peili's image delivery starts pods from this image.
                var pause = new ImageFile("pause", MachineFiles.PathOf("pause"));
                return empty with { Files = [pause], Entrypoint = ["/pause"], Command = [], User = "65535:65535" };
            case "etcd":
                return empty with { Files = await WrapAsync(MachineFiles.Kubernetes.Find("etcd"), EtcdWrapper) };
            case "coredns/coredns":
                return empty with { Files = await WrapAsync(MachineFiles.PathOf("coredns"), CoreDnsWrapper), Entrypoint = ["coredns"] };
            default:
                var program = MachineFiles.Kubernetes.Find(repository);
                var tools = repository == "kube-proxy" ? await ListIptablesAsync() : [];
                ImageFile[] files = [new($"usr/local/bin/{repository}", program), .. await ListLibrariesAsync(program), .. tools];
                return empty with { Files = [.. files.Distinct()] };
        }
    }

    /// <summary>Lists the files of an image in which a script has the program's name, and the program is in /opt.</summary>
    private async Task<ImageFile[]> WrapAsync(string program, string script)
    {
        var name = Path.GetFileName(program);
        var wrapper = Path.Combine(site.Folder, $"{name}.sh");
        await File.WriteAllTextAsync(wrapper, script, Site.Cancellation);
        var busybox = new ImageFile("bin/busybox", MachineFiles.Kubernetes.Find("busybox"));
        return [busybox, new($"usr/local/bin/{name}", wrapper), new($"opt/{name}", program), .. await ListLibrariesAsync(program)];
    }

    /// <summary>Lists this machine's iptables, with its extensions.</summary>
    private static async Task<ImageFile[]> ListIptablesAsync()
    {
        var program = Tools.Find(Iptables);
        var folders = Directory.GetDirectories("/usr/lib", "*-linux-gnu").Select(folder => Path.Combine(folder, "xtables"));
        var extensions = folders.Where(Directory.Exists).SelectMany(Directory.GetFiles).ToArray();
        var names = s_iptablesNames.Select(name => new ImageFile($"usr/sbin/{name}", program));
        return [.. names, .. extensions.Select(AtSamePath), .. await ListLibrariesAsync([program, .. extensions])];
    }

    /// <summary>Lists the dynamic loader and the shared libraries.</summary>
    private static async Task<IEnumerable<ImageFile>> ListLibrariesAsync(params string[] programs)
    {
        // ldd omits the loader of a program without libraries, so the shell names it. It ends with 1 for a static program.
        var listing = await Site.RunQuietlyAsync("ldd", ["/bin/sh", .. programs]);
        var lines = listing.Output.Split('\n').Where(line => line.StartsWith('\t'));
        return lines.SelectMany(line => line.Trim().Split(' ')).Where(word => word.StartsWith('/')).Distinct().Select(AtSamePath);
    }

    private static ImageFile AtSamePath(string path) => new(path.TrimStart('/'), path);

    private async Task<string> KubeadmAsync(params string[] arguments) =>
        (await site.RunAsync(MachineFiles.PathOf("kubeadm"), arguments)).OutputOrThrow("kubeadm");
}
