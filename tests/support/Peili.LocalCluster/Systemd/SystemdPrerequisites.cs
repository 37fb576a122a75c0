using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Systemd;

/// <summary>What this machine must have for a host with systemd.</summary>
internal static class SystemdPrerequisites
{
    internal const string Program = "/lib/systemd/systemd";

    private const string Trial =
        """
        mkdir "$1" && rmdir "$1" || exit
        exec unshare --fork --pid --mount --mount-proc --cgroup --uts --ipc -- \
            sh -c 'umount --lazy --recursive /sys/fs/cgroup && mount -t cgroup2 cgroup2 /sys/fs/cgroup'
        """;

    private static readonly Lazy<string?> Reason = new(Find);

    /// <summary>What is missing, in one line, or null. It is looked for once.</summary>
    internal static string? WhyNot => Reason.Value;

    private static string? Find() =>
        Prerequisites.WhyNot
        ?? (!File.Exists(Program) || Tools.TryFind("dbus-daemon") is null ? "systemd or dbus-daemon is not installed (scripts/setup/install-packages)"
            : UnifiedCgroups.OwnGroup() is not { } group ? "no cgroup2 is mounted here"
            : Try(Path.Combine(group, $"peili-trial-{Environment.ProcessId}")));

    private static string? Try(string group)
    {
        var trial = Command.Run("sh", ["-c", Trial, "trial", group]);
        return trial.ExitCode == 0 ? null : $"no cgroups for a systemd here: {trial.Error.ReplaceLineEndings(" ").Trim()}";
    }
}
