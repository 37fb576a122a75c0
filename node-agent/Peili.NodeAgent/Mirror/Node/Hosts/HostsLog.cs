using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Mirror.Node.Hosts;

/// <summary>Logs and counts what <see cref="HostsKeeper"/> does, under its lock. Trouble that every pass meets is logged once.</summary>
internal sealed partial class HostsLog(ILogger logger)
{
    private readonly HashSet<string> _warned = new(StringComparer.Ordinal);
    private long _written;

    /// <summary>Files of certs.d written since start.</summary>
    public long Written => Interlocked.Read(ref _written);

    public void LogChanges(IReadOnlyList<HostsChange> changes, bool areCounted = true)
    {
        foreach (var change in changes)
        {
            if (change.Action == HostsAction.Written)
            {
                Interlocked.Add(ref _written, areCounted ? 1 : 0);
                LogWritten(change.Path);
            }
            else if (change.Action != HostsAction.Left)
            {
                LogTakenBack(change.Path);
            }
            else if (_warned.Add(change.Path))
            {
                LogWarning($"{change.Path}: {change.Remark}");
            }
        }
    }

    public void LogWithdrawal(HostsChange change)
    {
        if (change.Action == HostsAction.Left)
        {
            LogNotWithdrawn(change.Path, change.Remark);
            return;
        }

        LogWithdrawn(change.Path);
        if (change.Remark is not null)
        {
            LogWarning($"{change.Path}: {change.Remark}");
        }
    }

    public void LogBootstrapRemovals(IEnumerable<(string File, string? Failure)> removals)
    {
        foreach (var (file, failure) in removals)
        {
            if (failure is null)
            {
                LogBootstrapRemoved(file);
            }
            else if (_warned.Add(file))
            {
                LogBootstrapStays(file, failure);
            }
        }
    }

    public void WarnOnce(IEnumerable<string> warnings)
    {
        foreach (var warning in warnings.Where(_warned.Add))
        {
            LogWarning(warning);
        }
    }

    public void LogSkippedOnce(IEnumerable<string> reasons)
    {
        foreach (var reason in reasons.Where(_warned.Add))
        {
            LogSkipped(reason);
        }
    }

    [LoggerMessage(EventId = 120, Level = LogLevel.Information, Message = "Wrote {Path}")]
    private partial void LogWritten(string path);

    [LoggerMessage(EventId = 1390, Level = LogLevel.Information, Message = "Undid the changes to {Path}")]
    private partial void LogTakenBack(string path);

    [LoggerMessage(EventId = 1304, Level = LogLevel.Information, Message = "Removed the registry port from {Path}")]
    private partial void LogWithdrawn(string path);

    [LoggerMessage(EventId = 1305, Level = LogLevel.Error, Message = "Cannot remove the registry port from {Path}: {Reason}")]
    public partial void LogNotWithdrawn(string path, string? reason);

    [LoggerMessage(EventId = 1302, Level = LogLevel.Information, Message = "Removed the bootstrap address from {Path}")]
    private partial void LogBootstrapRemoved(string path);

    [LoggerMessage(EventId = 1303, Level = LogLevel.Error, Message = "Cannot remove the bootstrap address from {Path}: {Reason}")]
    private partial void LogBootstrapStays(string path, string reason);

    [LoggerMessage(EventId = 121, Level = LogLevel.Error, Message = "Cannot update containerd's hosts files in {Directory}: {Reason}")]
    public partial void LogFailed(string directory, string reason);

    [LoggerMessage(EventId = 124, Level = LogLevel.Error, Message = "{Reason}")]
    private partial void LogSkipped(string reason);

    [LoggerMessage(EventId = 125, Level = LogLevel.Error, Message = "{Reason}")]
    public partial void LogReverted(string reason);

    [LoggerMessage(EventId = 128, Level = LogLevel.Warning, Message = "The former hosts directory {Directory} is not restored. {Remedy}")]
    public partial void LogSwitched(string directory, string remedy);

    [LoggerMessage(EventId = 123, Level = LogLevel.Information, Message = "Released the node and restored {Directory}")]
    public partial void LogReleased(string directory);

    [LoggerMessage(EventId = 122, Level = LogLevel.Warning, Message = "{Warning}")]
    private partial void LogWarning(string warning);
}
