namespace Peili.Containerd.Hosts;

/// <summary>A hosts.toml that a containerd release does not read.</summary>
/// <param name="message">The reason, with file, line and column.</param>
/// <param name="isFatal">Whether containerd crashes on the file instead of ignoring it.</param>
internal sealed class HostsRefusedException(string message, bool isFatal = false) : Exception(message)
{
    /// <summary>Whether containerd crashes on the file instead of ignoring it.</summary>
    public bool IsFatal { get; } = isFatal;
}
