namespace Peili.Containerd.Files;

/// <summary>What is mounted where for this process. It shows a container how the host names a folder that was mounted by way of a link.</summary>
/// <param name="lines">The lines of <c>/proc/self/mountinfo</c>.</param>
public sealed class MountTable(IEnumerable<string> lines)
{
    private const int DeviceField = 2;
    private const int SourceField = 3;
    private const int PointField = 4;

    /// <summary>Reads this process' own.</summary>
    public static MountTable Read() => new(File.ReadLines("/proc/self/mountinfo"));

    /// <summary>Reads that of the first process: the host's, in a pod that shares its process IDs.</summary>
    public static MountTable ReadOfInit() => new(File.ReadLines("/proc/1/mountinfo"));

    /// <summary>
    /// Returns the device and the path on it that a path stands for, if it is no link. The kernel names the source of a mount by its
    /// current name, and appends <c>//deleted</c> to one that has none.
    /// </summary>
    public string? Locate(string path)
    {
        if (FindMount(path) is not { } mount)
        {
            return null;
        }

        var belowMount = path[mount[PointField].TrimEnd('/').Length..];
        return $"{mount[DeviceField]} {mount[SourceField].TrimEnd('/')}{belowMount}";
    }

    /// <summary>Whether a folder was mounted from a path of the host.</summary>
    /// <param name="folder">The folder, as this process names it.</param>
    /// <param name="hostPath">The path, free of links.</param>
    public bool IsMountedFrom(string folder, string hostPath)
    {
        if (FindMount(folder) is not { } mount || mount[PointField] == "/" || mount[SourceField] == "/")
        {
            return false;
        }

        // The kernel names a source from its file system's root, which can itself be mounted somewhere on the host.
        return hostPath.EndsWith(mount[SourceField] + folder[mount[PointField].Length..], StringComparison.Ordinal);
    }

    /// <summary>Returns the fields of the mount that a path is on. Of mounts over each other, the last counts.</summary>
    private string[]? FindMount(string path) => lines.Select(line => line.Split(' '))
        .Where(fields => $"{path}/".StartsWith($"{fields[PointField].TrimEnd('/')}/", StringComparison.Ordinal))
        .OrderBy(fields => fields[PointField].Length).LastOrDefault();
}
