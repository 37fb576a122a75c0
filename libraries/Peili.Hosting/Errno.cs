using System.ComponentModel;

namespace Peili.Hosting;

/// <summary>Finds the error number of Linux behind an exception.</summary>
public static class Errno
{
    internal const int InputOutputError = 5;
    internal const int OutOfMemory = 12;
    internal const int PermissionDenied = 13;
    internal const int SystemOutOfFiles = 23;
    internal const int ProcessOutOfFiles = 24;
    internal const int DiskFull = 28;
    internal const int ReadOnlyFileSystem = 30;
    internal const int OutOfBuffers = 105;
    internal const int QuotaExceeded = 122;

    /// <summary>Returns true if the cause is a lack of descriptors or memory.</summary>
    public static bool IsShortage(Exception exception) =>
        Of(exception) is OutOfMemory or SystemOutOfFiles or ProcessOutOfFiles or OutOfBuffers;

    /// <summary>Returns 0 if no system call has failed.</summary>
    internal static int Of(Exception? exception) => exception switch
    {
        null => 0,
        UnauthorizedAccessException => PermissionDenied,
        OutOfMemoryException => OutOfMemory,
        Win32Exception native => native.NativeErrorCode,
        IOException { HResult: > 0 and var errno } => errno,
        _ => Of(exception.InnerException),
    };
}
