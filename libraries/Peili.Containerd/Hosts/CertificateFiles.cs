namespace Peili.Containerd.Hosts;

/// <summary>PEM files that a hosts.toml names. If containerd cannot use one, it fails every pull of the registry.</summary>
internal static class CertificateFiles
{
    /// <summary>The end of the line before a certificate.</summary>
    public const string Certificate = "CERTIFICATE-----";

    /// <summary>The end of the line before a key of any kind.</summary>
    public const string Key = "PRIVATE KEY-----";

    private const int MaxLength = 4 * 1024 * 1024;

    /// <summary>The reason why containerd cannot use a file; null if it has what is wanted.</summary>
    /// <param name="host">The host with the file.</param>
    /// <param name="path">The file, as the host names it.</param>
    /// <param name="wanted"><see cref="Certificate"/> or <see cref="Key"/>.</param>
    public static string? FindFault(HostRoot host, string path, string wanted)
    {
        var real = host.At(path);
        return !FileContent.Exists(real) ? $"{path} does not exist"
            : new FileInfo(real).Length > MaxLength || File.ReadAllText(real).Contains(wanted, StringComparison.Ordinal) ? null
            : $"{path} has no {(wanted == Key ? "private key" : "certificate")}";
    }
}
