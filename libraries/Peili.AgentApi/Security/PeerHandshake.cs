using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Peili.AgentApi.Security;

/// <summary>The TLS settings of agents and operator: mutual TLS 1.3, and no downloads during a handshake.</summary>
/// <remarks>Sessions are not resumed, because they would outlive their certificates.</remarks>
public static class PeerHandshake
{
    /// <summary>Returns the options for outgoing connections.</summary>
    /// <param name="credentials">The certificate to present.</param>
    /// <param name="accepts">Verifies the server's certificate, given the intermediate certificates that came with it.</param>
    public static SslClientAuthenticationOptions ForClient(
        PeerCredentials credentials, Func<X509Certificate?, X509Certificate2[], bool> accepts)
    {
        ArgumentNullException.ThrowIfNull(credentials);
        return new SslClientAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls13,
            CipherSuitesPolicy = CipherOrder.OfThisMachine,
            ClientCertificateContext = credentials.Context,
            CertificateChainPolicy = CreateOfflinePolicy(),
            AllowRenegotiation = false,
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => accepts(certificate, IntermediatesOf(chain)),
        };
    }

    /// <summary>Returns the options for an incoming connection.</summary>
    /// <param name="credentials">The certificate to present.</param>
    /// <param name="accepts">Verifies the client's certificate, given the intermediate certificates that came with it.</param>
    public static SslServerAuthenticationOptions ForServer(
        PeerCredentials credentials, Func<X509Certificate?, X509Certificate2[], bool> accepts)
    {
        ArgumentNullException.ThrowIfNull(credentials);
        return new SslServerAuthenticationOptions
        {
            EnabledSslProtocols = SslProtocols.Tls13,
            CipherSuitesPolicy = CipherOrder.OfThisMachine,
            ServerCertificateContext = credentials.Context,
            ClientCertificateRequired = true,
            CertificateChainPolicy = CreateOfflinePolicy(),
            AllowRenegotiation = false,
            AllowTlsResume = false,
            RemoteCertificateValidationCallback = (_, certificate, chain, _) => accepts(certificate, IntermediatesOf(chain)),
        };
    }

    /// <summary>SslStream builds a chain before it calls back. That must load no system roots and download nothing.</summary>
    private static X509ChainPolicy CreateOfflinePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    private static X509Certificate2[] IntermediatesOf(X509Chain? chain) => chain is null ? [] : [.. chain.ChainPolicy.ExtraStore];
}
