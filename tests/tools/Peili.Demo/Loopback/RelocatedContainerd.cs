namespace Peili.Demo.Loopback;

/// <summary>
/// From 1.6.35 and 1.7.21 up to 2.2, containerd creates /run/containerd whatever its state folder is, and exits if it may not.
/// No setting changes that, and only containers use the folder. So a user's demo runs a copy of the program with another path in it.
/// </summary>
internal static class RelocatedContainerd
{
    private static ReadOnlySpan<byte> BuiltInPath => "/run/containerd"u8;

    /// <summary>The daemon's working directory. Both paths have the same length, so no offset in the program moves.</summary>
    private static ReadOnlySpan<byte> OwnPath => "/proc/self/cwd/"u8;

    /// <summary>Returns true if this log is that of a containerd that has exited for the folder.</summary>
    public static bool IsNeeded(string log) => log.Contains("mkdir /run", StringComparison.Ordinal);

    /// <summary>Returns the path of the copy in a folder. The first call writes it.</summary>
    public static string CopyTo(string folder, string program)
    {
        var copy = Path.Combine(folder, "containerd");
        if (File.Exists(copy))
        {
            return copy;
        }

        var bytes = File.ReadAllBytes(program);
        var rest = bytes.AsSpan();
        while (rest.IndexOf(BuiltInPath) is >= 0 and var index)
        {
            OwnPath.CopyTo(rest[index..]);
            rest = rest[(index + OwnPath.Length)..];
        }

        File.WriteAllBytes(copy, bytes);
        File.SetUnixFileMode(copy, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        return copy;
    }
}
