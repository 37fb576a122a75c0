namespace Peili.Containerd.Files;

/// <summary>What is mounted where for this process. It shows a container how the host names a folder that was mounted by way of a link.</summary>
/// <param name="lines">The lines of <c>/proc/self/mountinfo</c>.</param>
internal sealed class MountTable(IEnumerable<string> lines)
{
    private const int SourceField = 3;
    private const int PointField = 4;

    /// <summary>Reads this process' own.</summary>
    public static MountTable Read() => new(File.ReadLines("/proc/self/mountinfo"));

    /// <summary>Whether a folder was mounted from a path of the host.</summary>
    /// <param name="folder">The folder, as this process names it.</param>
    /// <param name="hostPath">The path, free of links.</param>
    public bool IsMountedFrom(string folder, string hostPath)
    {
        // Of mounts over each other, the last counts.
        var mount = lines.Select(line => line.Split(' ')).Where(fields => fields[PointField] != "/" && $"{folder}/".StartsWith($"{fields[PointField]}/", StringComparison.Ordinal))
            .OrderBy(fields => fields[PointField].Length).LastOrDefault();

        // The kernel names a source from its file system's root, which can itself be mounted somewhere on the host.
        return mount is not null && mount[SourceField] != "/" && hostPath.EndsWith(mount[SourceField] + folder[mount[PointField].Length..], StringComparison.Ordinal);
    }
}
