namespace Peili.LocalCluster.Processes;

/// <summary>The hierarchy of cgroup v2, which a host with cgroup v1 may have too.</summary>
public static class UnifiedCgroups
{
    /// <summary>The folder of this process' cgroup in the unified hierarchy; null without one.</summary>
    public static string? OwnGroup()
    {
        // "36 25 0:31 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw", and "0::/user.slice"
        var mounts = File.ReadLines("/proc/self/mountinfo");
        var mount = mounts.FirstOrDefault(line => line.Contains(" - cgroup2 ", StringComparison.Ordinal))?.Split(' ')[4];
        var path = File.ReadLines("/proc/self/cgroup").FirstOrDefault(line => line.StartsWith("0::", StringComparison.Ordinal))?[3..];
        return mount is null || path is null ? null : mount + path.TrimEnd('/');
    }
}
