using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Peili.AgentApi.Security;
using Peili.Containerd.Hosts;

namespace Peili.NodeAgent.Common.Configuration;

/// <summary>
/// The registry listener's certificate, made once and kept under the state path. It is self-signed and no CA, so it proves nothing but
/// this node's agent.
/// </summary>
internal static class RegistryCertificate
{
    /// <summary>Certificate and key in one file, so that no crash parts them. skopeo refuses a folder with a lone <c>*.key</c>.</summary>
    private const string PrivateFileName = "registry.pem";

    /// <summary>The certificate alone, for clients other than containerd.</summary>
    private const string PublicFileName = "registry.crt";

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    private const UnixFileMode Everyone = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    /// <summary>No clock is outside these dates, not even one that starts at 1970 and is read in another time zone.</summary>
    private static readonly DateTimeOffset s_notBefore = new(1969, 1, 1, 0, 0, 0, TimeSpan.Zero);
    private static readonly DateTimeOffset s_notAfter = new(9999, 12, 31, 0, 0, 0, TimeSpan.Zero);

    /// <summary>Returns the stored certificate with its key; null if it is missing, damaged, or for another address.</summary>
    /// <exception cref="IOException">The file cannot be read.</exception>
    public static X509Certificate2? Read(string statePath, IPEndPoint listener)
    {
        var path = Path.Combine(statePath, PrivateFileName);
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            var pem = File.ReadAllText(path);
            var certificate = KeyPair.FromPem(pem, pem);
            return certificate.MatchesHostname(HostsTarget.AgentAddress(listener).ToString()) ? certificate : null;
        }
        catch (CryptographicException)
        {
            // A loss of power can leave the file empty.
            return null;
        }
    }

    /// <summary>Returns the stored certificate, or stores a new one.</summary>
    /// <exception cref="IOException">The state path takes nothing.</exception>
    public static X509Certificate2 ReadOrCreate(string statePath, IPEndPoint listener)
    {
        var certificate = Read(statePath, listener) ?? Store(statePath, Create(listener));

        // A restore of the folder may have opened the key to other users.
        var key = Path.Combine(statePath, PrivateFileName);
        if (File.GetUnixFileMode(key) != OwnerOnly)
        {
            File.SetUnixFileMode(key, OwnerOnly);
        }

        var path = Path.Combine(statePath, PublicFileName);
        var pem = $"{certificate.ExportCertificatePem()}\n";
        if (!File.Exists(path) || File.ReadAllText(path) != pem)
        {
            AtomicFile.Write(path, Encoding.ASCII.GetBytes(pem), Everyone);
        }

        return certificate;
    }

    /// <summary>Makes a certificate in memory.</summary>
    public static X509Certificate2 Create(IPEndPoint listener)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(HostsTarget.AgentAddress(listener));
        names.AddDnsName("localhost");
        var request = new CertificateRequest("CN=peili-agent", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(names.Build());
        return request.CreateSelfSigned(s_notBefore, s_notAfter);
    }

    private static X509Certificate2 Store(string statePath, X509Certificate2 certificate)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        var pem = $"{certificate.ExportCertificatePem()}\n{key.ExportPkcs8PrivateKeyPem()}\n";
        Directory.CreateDirectory(statePath);
        AtomicFile.Write(Path.Combine(statePath, PrivateFileName), Encoding.ASCII.GetBytes(pem), OwnerOnly);
        return certificate;
    }
}
