using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Peili.AgentApi.Security;

namespace Peili.NodeAgent.Mirror.Peers.Security;

/// <summary>Mutual TLS 1.3 between peers, both ways under the same rules: chain and identity count, the address does not.</summary>
internal sealed class MutualTls(CredentialsSource credentials, ProvenConnections connections, Refusals refusals, TimeProvider time)
{
    /// <summary>This agent's current certificate, and the authorities that it trusts.</summary>
    public PeerCredentials Credentials => credentials.Current;

    /// <summary>Returns the options for one incoming handshake, so that new certificates count at once.</summary>
    public SslServerAuthenticationOptions ForServer(ConnectionContext connection) => PeerHandshake.ForServer(
        Credentials,
        (certificate, others) =>
        {
            var judge = Credentials;
            if (!Accepts(judge, certificate, others, connection.RemoteEndPoint?.ToString() ?? "a peer"))
            {
                return false;
            }

            connection.Features.Set(new PeerCertificate(judge, certificate!.GetRawCertData(), [.. others.Select(other => other.RawData)]));
            return true;
        });

    /// <summary>Tracks a connection whose handshake has succeeded.</summary>
    public void Remember(ConnectionContext connection) => connections.Add(connection, connection.Features.Get<PeerCertificate>()!);

    /// <summary>Returns the options for outgoing connections under the current certificate.</summary>
    public SslClientAuthenticationOptions ForClient() => PeerHandshake.ForClient(
        Credentials, (certificate, others) => Accepts(Credentials, certificate, others, "the peer it connected to"));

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
