using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Peili.Containerd.Tests.Hosts;

/// <summary>A certificate that containerd can load, and its key.</summary>
internal static class TestCertificate
{
    static TestCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256).CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        Pem = certificate.ExportCertificatePem() + "\n";
        KeyPem = key.ExportPkcs8PrivateKeyPem() + "\n";
    }

    public static string Pem { get; }

    public static string KeyPem { get; }
}
