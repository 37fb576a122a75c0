using System.ComponentModel;

namespace Peili.Hosting;

/// <summary>The remedies for errors of the operating system, which any job can meet.</summary>
internal static class FailureRemedies
{
    private const int InputOutputError = 5;
    private const int OutOfMemory = 12;
    private const int PermissionDenied = 13;
    private const int SystemOutOfFiles = 23;
    private const int ProcessOutOfFiles = 24;
    private const int DiskFull = 28;
    private const int ReadOnlyFileSystem = 30;
    private const int QuotaExceeded = 122;

    public static string For(Exception exception) => ErrnoOf(exception) switch
    {
        InputOutputError => "Check the node's disk; dmesg has its errors.",
        OutOfMemory => "Raise the memory limit, or free memory on the node.",
        PermissionDenied => "Make root the owner of that file: the program has no capability to override permissions.",
        SystemOutOfFiles or ProcessOutOfFiles => "Raise the limit of open files (LimitNOFILE, fs.file-max).",
        DiskFull or QuotaExceeded => "Free space on that disk.",
        ReadOnlyFileSystem => "Repair that file system, and mount it for writing.",
        _ => "The work is retried, and the log has the details. If this lasts, report it with the archive of kubectl peili bundle.",
    };

    /// <summary>Returns 0 if no system call has failed.</summary>
    private static int ErrnoOf(Exception? exception) => exception switch
    {
        null => 0,
        UnauthorizedAccessException => PermissionDenied,
        OutOfMemoryException => OutOfMemory,
        Win32Exception native => native.NativeErrorCode,
        IOException { HResult: > 0 and var errno } => errno,
        _ => ErrnoOf(exception.InnerException),
    };
}
