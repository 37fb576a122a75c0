using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Peili.AgentApi.Security;

namespace Peili.NodeAgent.Security;

/// <summary>Mutual TLS 1.3 between peers, both ways under the same rules: chain and identity count, the address does not.</summary>
internal sealed class MutualTls(CredentialsSource credentials, ProvenConnections connections, Refusals refusals, TimeProvider time)
{
    /// <summary>What this agent shows, and whom it believes, at this moment.</summary>
    public PeerCredentials Credentials => credentials.Current;

    /// <summary>Begins to accept a peer. New certificates count at once.</summary>
    public TlsSession Accept(ConnectionContext connection) => new(credentials.Context, isServer: true, (certificate, others) =>
    {
        var judge = credentials.Current;
        if (!Accepts(judge, certificate, others, connection.RemoteEndPoint?.ToString() ?? "a peer"))
        {
            return false;
        }

        connection.Features.Set<ITlsConnectionFeature>(new PeerCertificate(judge, certificate!.RawData, [.. others.Select(other => other.RawData)]));
        return true;
    });

    /// <summary>Follows a peer that has proven that the certificate is its own.</summary>
    public void Remember(ConnectionContext connection) => connections.Add(connection, (PeerCertificate)connection.Features.Get<ITlsConnectionFeature>()!);

    /// <summary>Begins to connect to a peer.</summary>
    public TlsSession Connect() =>
        new(credentials.Context, isServer: false, (certificate, others) => Accepts(credentials.Current, certificate, others, "the peer it connected to"));

    private bool Accepts(PeerCredentials judge, X509Certificate2? certificate, X509Certificate2[] others, string peer)
    {
        if (judge.Refuse(certificate, others, time.GetUtcNow()) is not { } reason)
        {
            return true;
        }

        refusals.Report(reason, peer);
        return false;
    }
}
