namespace Peili.Containerd.Hosts;

/// <summary>A registry's folder in a certs.d.</summary>
/// <param name="Path">The folder, as the host names it.</param>
/// <param name="Toml">The content of its hosts.toml; null without one.</param>
/// <param name="Others">The names of the other files in it, such as Docker-style certificates.</param>
/// <param name="Fault">Why containerd cannot open it, and fails every pull of the registry; null if it can.</param>
public sealed record HostsFolder(string Path, byte[]? Toml, IReadOnlyList<string> Others, string? Fault = null)
{
    /// <summary>The file that counts, if there is one.</summary>
    public const string FileName = "hosts.toml";

    /// <summary>The largest hosts.toml that is read, in bytes.</summary>
    public const int MaxLength = 1024 * 1024;

    /// <summary>Reads a folder; null if there is none. Dangling links do not exist, as for containerd.</summary>
    /// <param name="host">The host.</param>
    /// <param name="path">The folder, as the host names it.</param>
    /// <exception cref="InvalidDataException">Its hosts.toml is too large.</exception>
    public static HostsFolder? Read(HostRoot host, string path)
    {
        var real = host.At(path);
        if (!Directory.Exists(real))
        {
            return FileContent.Exists(real) ? new HostsFolder(path, null, [], $"{path} is a file, not a folder") : null;
        }

        var file = host.At($"{path}/{FileName}");
        string[] names = [.. Directory.GetFiles(real).Select(name => System.IO.Path.GetFileName(name)).Where(name => name != FileName && !name.StartsWith(AtomicFile.TemporaryPrefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)];
        return Directory.Exists(file) ? new HostsFolder(path, null, names, $"{path}/{FileName} is a folder, not a file")
            : !FileContent.Exists(file) ? new HostsFolder(path, null, names)
            : new FileInfo(file).Length > MaxLength ? throw new InvalidDataException($"{path}/{FileName} is larger than {MaxLength} bytes")
            : new HostsFolder(path, File.ReadAllBytes(file), names);
    }
}
