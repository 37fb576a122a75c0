using System.Security.Cryptography;

namespace Peili.Containerd.Hosts;

/// <summary>
/// A temporary folder in certs.d for a made-up registry with exactly one host. containerd reports only one error of all hosts of a
/// registry, so a probe that needs the error of one host needs a folder of its own.
/// </summary>
public sealed class ProbeFolder : IDisposable
{
    /// <summary>The domain is reserved (RFC 2606), so the name never resolves.</summary>
    internal const string Suffix = ".probe.peili.invalid";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    private readonly string _path;

    private ProbeFolder(string path) => _path = path;

    /// <summary>The name of the made-up registry.</summary>
    public string Registry => Path.GetFileName(_path);

    /// <summary>Returns true for the name of a probe's folder. Listings of certs.d skip these.</summary>
    public static bool IsProbe(string name) => name.EndsWith(Suffix, StringComparison.Ordinal);

    /// <summary>Creates the folder. containerd reads it only during the probe, so it is neither renamed into place nor flushed.</summary>
    /// <param name="directory">The certs.d.</param>
    /// <param name="server">The only host.</param>
    /// <exception cref="IOException">The folder cannot be written.</exception>
    /// <exception cref="UnauthorizedAccessException">The same.</exception>
    public static ProbeFolder Create(string directory, RegistryHost server)
    {
        if (!Directory.Exists(directory))
        {
            throw new DirectoryNotFoundException($"{directory} does not exist");
        }

        var folder = new ProbeFolder(Path.Combine(directory, RandomNumberGenerator.GetHexString(12, lowercase: true) + Suffix));
        Directory.CreateDirectory(folder._path, OwnerOnly | UnixFileMode.UserExecute);
        try
        {
            // containerd 1.6 ignores a file without a host table.
            var text = $"{HostsText.Server(server, folder._path)}{HostsText.ServerHeader(server)}[host]\n";
            File.WriteAllText(Path.Combine(folder._path, HostsFolder.FileName), text);
            return folder;
        }
        catch
        {
            folder.Dispose();
            throw;
        }
    }

    /// <summary>Deletes the folders that a killed agent left.</summary>
    /// <param name="directory">The certs.d.</param>
    public static void DeleteAll(string directory)
    {
        foreach (var path in Directory.Exists(directory) ? Directory.GetDirectories(directory, $"*{Suffix}") : [])
        {
            new ProbeFolder(path).Dispose();
        }
    }

    /// <summary>Deletes the folder.</summary>
    public void Dispose()
    {
        try
        {
            Directory.Delete(_path, recursive: true);
        }
        catch (DirectoryNotFoundException)
        {
            // Already deleted: k3s empties certs.d when it starts, and so does a cleanup.
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            // certs.d has turned read-only, which must not cost the probe's answer. Listings skip the folder, and a start deletes it.
        }
    }
}
