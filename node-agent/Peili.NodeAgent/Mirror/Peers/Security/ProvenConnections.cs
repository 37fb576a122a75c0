using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Peili.AgentApi.Security;

namespace Peili.NodeAgent.Mirror.Peers.Security;

/// <summary>
/// The peers' connections that stand. When the credentials change each is judged again, so that a rotation shuts out whoever had the old ones; and none
/// lives longer than an hour, whatever it does: a transfer goes on at the same byte over another one. Of one address there are so many at most that a member
/// that opens more and more leaves places for others.
/// </summary>
internal sealed class ProvenConnections
{
    /// <summary>The longest life of a connection.</summary>
    public static readonly TimeSpan LongestLife = TimeSpan.FromHours(1);

    /// <summary>Of one address: an eighth of what the agent takes, and several times what a peer has in the worst cold start.</summary>
    public const int MostOfOneAddress = 512;

    private readonly ConcurrentDictionary<ConnectionContext, Proof> _open = new();
    private readonly CredentialsSource _credentials;
    private readonly Refusals _refusals;
    private readonly TimeProvider _time;

    public ProvenConnections(CredentialsSource credentials, Refusals refusals, TimeProvider time)
    {
        _credentials = credentials;
        _refusals = refusals;
        _time = time;
        credentials.Looked = Review;
    }

    /// <summary>How many there are.</summary>
    public int Count => _open.Count;

    /// <summary>Remembers how a connection has proven itself, until it closes.</summary>
    /// <param name="connection">The connection.</param>
    /// <param name="certificate">The peer's.</param>
    public void Add(ConnectionContext connection, PeerCertificate certificate)
    {
        var address = Handshakes.AddressOf(connection);
        if (_open.Keys.Count(other => Equals(Handshakes.AddressOf(other), address)) >= MostOfOneAddress)
        {
            connection.Abort(new ConnectionAbortedException("This peer has too many connections."));
            return;
        }

        _open[connection] = new Proof(certificate, _time.GetTimestamp()) { Judge = certificate.Judge };
        connection.ConnectionClosed.Register(() => _open.TryRemove(connection, out _));
    }

    /// <summary>Ends what would not be accepted any more, and what is too old.</summary>
    public void Review()
    {
        var judge = _credentials.Current;
        foreach (var (connection, proof) in _open)
        {
            if (!ReferenceEquals(proof.Judge, judge) && Refuse(judge, proof) is { } reason)
            {
                _refusals.Report(reason, connection.RemoteEndPoint?.ToString() ?? "a peer");
                connection.Abort(new ConnectionAbortedException("The peer's certificate is no longer trusted."));
            }
            else if (_time.GetElapsedTime(proof.Since) >= LongestLife)
            {
                connection.Abort(new ConnectionAbortedException("The connection has reached its maximum age of one hour."));
            }

            proof.Judge = judge;
        }
    }

    private RefusalReason? Refuse(PeerCredentials judge, Proof proof)
    {
        using var certificate = X509CertificateLoader.LoadCertificate(proof.Certificate.Certificate);
        X509Certificate2[] intermediates = [.. proof.Certificate.Others.Select(X509CertificateLoader.LoadCertificate)];
        try
        {
            return judge.Refuse(certificate, intermediates, _time.GetUtcNow());
        }
        finally
        {
            foreach (var intermediate in intermediates)
            {
                intermediate.Dispose();
            }
        }
    }

    private sealed record Proof(PeerCertificate Certificate, long Since)
    {
        public PeerCredentials? Judge { get; set; }
    }
}
