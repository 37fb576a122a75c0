using Peili.LocalCluster.Security;

namespace Peili.Bench.Healthy;

/// <summary>The CAs that containerd and the agents trust. They include the system's, whose number affects handshakes.</summary>
internal static class TrustStore
{
    private const string SystemBundle = "/etc/ssl/certs/ca-certificates.crt";

    /// <summary>Writes the store into a directory, and returns the variables that select it.</summary>
    public static async Task<Dictionary<string, string>> WriteAsync(
        string directory, CertificateAuthority authority, CancellationToken cancellationToken)
    {
        var system = File.Exists(SystemBundle) ? await File.ReadAllTextAsync(SystemBundle, cancellationToken) : "";
        var file = Path.Combine(directory, "ca-bundle.crt");
        await File.WriteAllTextAsync(file, $"{system}\n{authority.Pem}", cancellationToken);
        return new(StringComparer.Ordinal) { ["SSL_CERT_FILE"] = file, ["SSL_CERT_DIR"] = "/nonexistent" };
    }
}
