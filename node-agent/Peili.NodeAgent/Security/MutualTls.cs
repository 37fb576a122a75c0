using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Peili.AgentApi.Security;

namespace Peili.NodeAgent.Security;

/// <summary>Mutual TLS 1.3 between peers, both ways under the same rules: chain and identity count, the address does not.</summary>
/// <remarks>Sessions are not resumed, because they would outlive their certificates.</remarks>
internal sealed class MutualTls(CredentialsSource credentials, ProvenConnections connections, Refusals refusals, TimeProvider time)
{
    /// <summary>This agent's current certificate, and the authorities that it trusts.</summary>
    public PeerCredentials Credentials => credentials.Current;

    /// <summary>Returns the options for one incoming handshake, so that new certificates count at once.</summary>
    public SslServerAuthenticationOptions ForServer(ConnectionContext connection) => new()
    {
        EnabledSslProtocols = SslProtocols.Tls13,
        ServerCertificateContext = Credentials.Context,
        ClientCertificateRequired = true,
        CertificateChainPolicy = CreateOfflinePolicy(),
        AllowRenegotiation = false,
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
        {
            var (judge, others) = (Credentials, IntermediatesOf(chain));
            if (!Accepts(judge, certificate, others, connection.RemoteEndPoint?.ToString() ?? "a peer"))
            {
                return false;
            }

            connection.Features.Set(new PeerCertificate(judge, certificate!.GetRawCertData(), [.. others.Select(other => other.RawData)]));
            return true;
        },
    };

    /// <summary>Tracks a connection whose handshake has succeeded.</summary>
    public void Remember(ConnectionContext connection) => connections.Add(connection, connection.Features.Get<PeerCertificate>()!);

    /// <summary>Returns the options for outgoing connections under the current certificate.</summary>
    public SslClientAuthenticationOptions ForClient() => new()
    {
        EnabledSslProtocols = SslProtocols.Tls13,
        ClientCertificateContext = Credentials.Context,
        CertificateChainPolicy = CreateOfflinePolicy(),
        AllowRenegotiation = false,
        AllowTlsResume = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
            Accepts(Credentials, certificate, IntermediatesOf(chain), "the peer it connected to"),
    };

    /// <summary>SslStream builds a chain before it calls back. That must load no system roots and download nothing.</summary>
    private static X509ChainPolicy CreateOfflinePolicy() => new()
    {
        TrustMode = X509ChainTrustMode.CustomRootTrust,
        RevocationMode = X509RevocationMode.NoCheck,
        DisableCertificateDownloads = true,
    };

    private static X509Certificate2[] IntermediatesOf(X509Chain? chain) => chain is null ? [] : [.. chain.ChainPolicy.ExtraStore];

    private bool Accepts(PeerCredentials judge, X509Certificate? certificate, X509Certificate2[] others, string peer)
    {
        if (judge.Refuse(certificate, others, time.GetUtcNow()) is not { } reason)
        {
            return true;
        }

        refusals.Report(reason, peer);
        return false;
    }
}
