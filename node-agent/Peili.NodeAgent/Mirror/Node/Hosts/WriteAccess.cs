using System.Runtime.InteropServices;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>Asks the kernel whether a folder may be written, without writing to it. The answer includes mounts and SELinux.</summary>
internal static partial class WriteAccess
{
    private const int Write = 2;
    private const int PermissionDenied = 13;
    private const int ReadOnlyFileSystem = 30;

    /// <summary>Returns false for a folder that does not exist.</summary>
    public static bool IsDenied(string folder) =>
        Access(folder, Write) != 0 && Marshal.GetLastPInvokeError() is PermissionDenied or ReadOnlyFileSystem;

    /// <summary>Returns true if a path is on a read-only mount, or would be created on one.</summary>
    public static bool IsReadOnly(string path) => !Path.Exists(path) && Path.GetDirectoryName(path) is { } parent
        ? IsReadOnly(parent)
        : Access(path, Write) != 0 && Marshal.GetLastPInvokeError() == ReadOnlyFileSystem;

    [LibraryImport("libc", EntryPoint = "access", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);
}
