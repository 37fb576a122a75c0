using System.Runtime.InteropServices;

namespace Peili.Containerd.Files;

/// <summary>Whose a file is. A containerd that does not run as root reads only what belongs to its user.</summary>
internal static class FileOwner
{
    private const int NotPermitted = 1;
    private const int UnknownUser = 22;

    /// <summary>Gives a file or folder the owner and group of another. What is written by a user who may not, or by a root without this capability as in the agent's pod, stays theirs.</summary>
    /// <exception cref="IOException">The file system fails.</exception>
    public static void Copy(string from, string to)
    {
        if (Environment.IsPrivilegedProcess && FileStatus.TryRead(from, out var wanted) && FileStatus.TryRead(to, out var current)
            && (wanted.Owner, wanted.Group) != (current.Owner, current.Group) && NativeMethods.ChangeOwner(to, wanted.Owner, wanted.Group) != 0
            && Marshal.GetLastPInvokeError() is not (NotPermitted or UnknownUser))
        {
            throw new IOException($"{to} cannot be given to user {wanted.Owner}, who owns {from}: {Marshal.GetLastPInvokeErrorMessage()}");
        }
    }
}
