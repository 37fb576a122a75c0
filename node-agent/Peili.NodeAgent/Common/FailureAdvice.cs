namespace Peili.NodeAgent.Common;

/// <summary>What to do about failures whose own message says only what failed.</summary>
internal static class FailureAdvice
{
    /// <summary>What to add for whoever is not root; empty for root.</summary>
    public static string NotRoot => Environment.IsPrivilegedProcess ? string.Empty : "; run this command as root";

    /// <summary>The message, and what to do next where that is known.</summary>
    public static string Of(Exception exception) => exception switch
    {
        UnauthorizedAccessException => exception.Message.TrimEnd('.') + NotRoot,
        IOException when exception.Message.StartsWith("Read-only file system", StringComparison.Ordinal) =>
            $"{exception.Message}; set a writable directory (--state-path, --hosts-dir), or mount it writable (--host-root is the mount point of the node's /)",
        _ => exception.Message,
    };
}
