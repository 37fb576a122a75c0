namespace Peili.Hosting;

/// <summary>The remedies for errors of the operating system, which any job can meet.</summary>
internal static class FailureRemedies
{
    public static string For(Exception exception) => Errno.Of(exception) switch
    {
        Errno.InputOutputError => "Check the node's disk; dmesg has its errors.",
        Errno.OutOfMemory => "Raise the memory limit, or free memory on the node.",
        Errno.PermissionDenied => "Make root the owner of that file: the program has no capability to override permissions.",
        Errno.SystemOutOfFiles or Errno.ProcessOutOfFiles => "Raise the limit of open files (LimitNOFILE, fs.file-max).",
        Errno.DiskFull or Errno.QuotaExceeded => "Free space on that disk.",
        Errno.ReadOnlyFileSystem => "Repair that file system, and mount it for writing.",
        _ => "The work is retried, and the log has the details. If this lasts, report it with the archive of kubectl peili bundle.",
    };
}
