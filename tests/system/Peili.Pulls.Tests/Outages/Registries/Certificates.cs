using System.Collections.Concurrent;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Peili.LocalCluster.Security;

namespace Peili.Pulls.Tests.Outages.Registries;

/// <summary>The valid and invalid certificates of the registries.</summary>
internal sealed class Certificates : IDisposable
{
    private readonly CertificateAuthority _public = new();
    private readonly CertificateAuthority _own = new();
    private readonly CertificateAuthority _unknown = new();
    private readonly ConcurrentDictionary<(CertificateAuthority, string, bool), SslStreamCertificateContext> _issued = [];
    private readonly Lock _issuing = new();

    public Certificates(string directory)
    {
        (PublicCaFile, OwnCaFile) = (Path.Combine(directory, "public-ca.crt"), Path.Combine(directory, "own-ca.crt"));
        File.WriteAllText(PublicCaFile, _public.Pem);
        File.WriteAllText(OwnCaFile, _own.Pem);
        var (certificate, key) = _own.Issue(identity: null, host: "node.test");
        ClientCertificateFile = Path.Combine(directory, "client.pem");
        File.WriteAllText(ClientCertificateFile, certificate + key);
    }

    /// <summary>A node's certificate with its key.</summary>
    public string ClientCertificateFile { get; }

    /// <summary>The CA in the nodes' system store.</summary>
    public string PublicCaFile { get; }

    /// <summary>A company's CA, which only a hosts.toml names.</summary>
    public string OwnCaFile { get; }

    /// <summary>Returns a wildcard certificate for the domain of a host.</summary>
    public SslStreamCertificateContext For(string host, Transport transport, Failure? failure)
    {
        var authority = failure == Failure.UnknownAuthority ? _unknown : transport == Transport.OwnCa ? _own : _public;
        var name = failure == Failure.WrongCertificateName ? "ingress.test" : $"*{host[host.IndexOf('.', StringComparison.Ordinal)..]}";
        return _issued.GetOrAdd((authority, name, failure == Failure.ExpiredCertificate), Issue);
    }

    public void Dispose()
    {
        _public.Dispose();
        _own.Dispose();
        _unknown.Dispose();
    }

    private SslStreamCertificateContext Issue((CertificateAuthority Authority, string Name, bool IsExpired) wanted)
    {
        lock (_issuing)
        {
            var validUntil = DateTimeOffset.UtcNow.AddDays(wanted.IsExpired ? -1 : 30);
            var (certificate, key) = wanted.Authority.Issue(identity: null, validUntil, host: wanted.Name);
            return SslStreamCertificateContext.Create(X509Certificate2.CreateFromPem(certificate, key), null, offline: true);
        }
    }
}
