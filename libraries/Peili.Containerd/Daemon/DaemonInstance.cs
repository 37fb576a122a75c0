using System.Globalization;

namespace Peili.Containerd.Daemon;

/// <summary>One run of containerd in one cgroup. systemd gives each start a new cgroup, under the same path.</summary>
public sealed class DaemonInstance
{
    private readonly string _socket;
    private readonly int _processId;
    private readonly DateTime? _socketTime;
    private readonly string? _cgroups;

    private DaemonInstance(string socket, DateTime? socketTime, int processId)
    {
        _socket = socket;
        _socketTime = socketTime;
        _processId = processId;
        _cgroups = ReadCgroups(processId);
    }

    /// <summary>
    /// False after a restart, because each start creates the socket anew. A caller that can see the process also notices its end,
    /// and its move to another cgroup.
    /// </summary>
    public bool IsCurrent => ReadTime(_socket) == _socketTime && string.Equals(ReadCgroups(_processId), _cgroups, StringComparison.Ordinal);

    /// <summary>Returns the containerd that listens on a socket; null if none does.</summary>
    public static DaemonInstance? Find(string socket)
    {
        // The time comes first, so that a restart between the two steps leaves an instance that is not current.
        var socketTime = ReadTime(socket);
        return HostProcess.PeerOf(socket) is { } processId ? new DaemonInstance(socket, socketTime, processId) : null;
    }

    private static DateTime? ReadTime(string socket)
    {
        try
        {
            var file = File.ResolveLinkTarget(socket, returnFinalTarget: true) ?? new FileInfo(socket);
            return file.LastWriteTimeUtc;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static string? ReadCgroups(int processId)
    {
        try
        {
            return processId == 0 ? null : File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{processId}/cgroup"));
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
