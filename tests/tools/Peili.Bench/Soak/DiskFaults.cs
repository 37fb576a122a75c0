using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Upstream;

namespace Peili.Bench.Soak;

/// <summary>Breaks a node's files. A method returns the repair, unless that is up to the agent.</summary>
internal static class DiskFaults
{
    /// <summary>Empties the files that only the agent has written. It must not be running.</summary>
    public static void EmptyState(ClusterNode node)
    {
        string[] directories = [node.Agent.StatePath, Path.Combine(node.Containerd.HostsDirectory, "_default")];
        foreach (var file in directories.SelectMany(directory => Directory.GetFiles(directory, "*", SearchOption.AllDirectories)))
        {
            File.WriteAllBytes(file, []);
        }
    }

    /// <summary>Only the owner's hosts file says that the registry speaks plain HTTP, so pulls fail if its settings get lost.</summary>
    public static void DeleteHostsBackups(ClusterNode node)
    {
        var backups = Directory.GetFiles(Path.Combine(node.Agent.StatePath, "hosts"), "original.toml", SearchOption.AllDirectories);
        Array.ForEach(backups, File.Delete);
    }

    /// <summary>Empties, halves or partly zeroes one layer of each image that the node has.</summary>
    public static Func<Task> DamageLayers(ClusterNode node, IEnumerable<BuiltImage> images, Random random)
    {
        var originals = new Dictionary<string, string>();
        foreach (var image in images)
        {
            var layer = image.Layers[random.Next(image.Layers.Count)];
            var length = random.GetItems([0, layer.Size / 2, layer.Size], 1)[0];
            var path = node.Containerd.Content.PathOf(layer);
            if (TryChange(() => Damage(path, length)))
            {
                originals[path] = image.PathOf(layer);
            }
        }

        return RepairEach(originals.Keys, path =>
        {
            using var file = File.Open(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
            file.Write(File.ReadAllBytes(originals[path]));
        });
    }

    /// <summary>Denies the agent about half of the node's manifests, configurations and layers. containerd still reads them.</summary>
    public static Func<Task> DenyBlobs(ClusterNode node, IEnumerable<BuiltImage> images, Random random) =>
        Deny(images.SelectMany(image => image.Blobs).Where(_ => random.Next(2) == 0).Select(node.Containerd.Content.PathOf));

    public static Func<Task> DenyHostsFile(ClusterNode node) =>
        Deny([Path.Combine(node.Containerd.HostsDirectory, UpstreamRegistry.Host, "hosts.toml")]);

    public static async Task<Func<Task>> MountHostsReadOnlyAsync(ClusterNode node, CancellationToken cancellationToken)
    {
        var hosts = node.Containerd.HostsDirectory;
        await RunAsync("mount", ["-o", "bind,ro", hosts, hosts]);
        return () => RunAsync("umount", ["--lazy", hosts]);

        // umount reads /proc/self, so it must run in the machine's PID namespace.
        async Task RunAsync(string program, string[] arguments)
        {
            await using var process = await node.Machine.StartProcessAsync(program, arguments, cancellationToken: cancellationToken);
            if (await process.Exited.WaitAsync(TimeSpan.FromMinutes(1), cancellationToken) != 0)
            {
                throw new InvalidOperationException($"{program} failed on {node.Name}: {process.Error}");
            }
        }
    }

    /// <summary>Keeps the first half of the new length. The rest becomes zeros.</summary>
    private static void Damage(string path, long length)
    {
        using var file = File.Open(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        file.SetLength(length / 2);
        file.SetLength(length);
    }

    private static Func<Task> Deny(IEnumerable<string> paths)
    {
        var modes = new Dictionary<string, UnixFileMode>();
        foreach (var path in paths.Distinct())
        {
            TryChange(() =>
            {
                modes[path] = File.GetUnixFileMode(path);
                File.SetUnixFileMode(path, UnixFileMode.None);
            });
        }

        return RepairEach(modes.Keys, path => File.SetUnixFileMode(path, modes[path]));
    }

    private static Func<Task> RepairEach(IEnumerable<string> paths, Action<string> repair) => () =>
    {
        foreach (var path in paths)
        {
            TryChange(() => repair(path));
        }

        return Task.CompletedTask;
    };

    /// <summary>Returns false if the file is missing: images come and go at any time.</summary>
    private static bool TryChange(Action change)
    {
        try
        {
            change();
            return true;
        }
        catch (IOException exception) when (exception is FileNotFoundException or DirectoryNotFoundException)
        {
            return false;
        }
    }
}
