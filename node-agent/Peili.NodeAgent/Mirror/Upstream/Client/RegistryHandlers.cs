using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Peili.AgentApi.Security;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Common.Configuration;
using Peili.Shared;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Creates transports that connect as containerd does: through its proxies, and with the certificates of hosts.toml.</summary>
internal static class RegistryHandlers
{
    private const int MaxHeaderKibibytes = 32;

    /// <summary>A change of the node's trust store counts after this time. NAT gateways keep an idle connection for longer.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(30);

    /// <param name="proxy">containerd's proxies; null for none.</param>
    /// <param name="resolver">Resolves names as the node does.</param>
    /// <param name="time">The clock.</param>
    public static RegistryHandlerFactory Through(IWebProxy? proxy, NodeResolver resolver, TimeProvider time) => (settings, connection) =>
    {
        var verifier = new CertificateVerifier(settings, time);
        SslStreamCertificateContext[] clients = [.. settings.Clients.Select(ReadClientCertificate)];
        return new RegistryTransport(
            () => new ConnectionPool(CreateHandler(verifier, clients, connection, proxy), resolver, connection.RecordProgress),
            resolver,
            proxy,
            time);
    };

    private static SocketsHttpHandler CreateHandler(
        CertificateVerifier verifier, SslStreamCertificateContext[] clients, RegistryConnection connection, IWebProxy? proxy)
    {
        var handler = new SocketsHttpHandler
        {
            Proxy = proxy,
            UseProxy = proxy is not null,
            AllowAutoRedirect = false,
            UseCookies = false,
            ActivityHeadersPropagator = null,
            MaxResponseHeadersLength = MaxHeaderKibibytes,
            ConnectTimeout = UpstreamOptions.MaxSilenceTimeout,
            PooledConnectionLifetime = s_lifetime,
        };
        if (clients is [var only])
        {
            handler.SslOptions.ClientCertificateContext = only;
        }
        else
        {
            // .NET chooses among several by the server's list of CAs, but then sends no chain.
            handler.SslOptions.ClientCertificates = [.. clients.Select(client => client.TargetCertificate)];
        }

        handler.SslOptions.CertificateChainPolicy = TrustAnchors.CreatePolicy();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            var trust = verifier.Verify(certificate, chain, errors);
            connection.RecordHandshake(trust);
            return trust == CertificateTrust.Trusted;
        };
        return handler;
    }

    /// <summary>containerd sends all certificates of the file, because the server may know only the root.</summary>
    private static SslStreamCertificateContext ReadClientCertificate(ClientCertificate client)
    {
        var certificates = File.ReadAllText(NodeFiles.Find(client.Certificate));
        var key = File.ReadAllText(NodeFiles.Find(client.Key ?? client.Certificate));
        var chain = new X509Certificate2Collection();
        chain.ImportFromPem(certificates);
        return SslStreamCertificateContext.Create(KeyPair.FromPem(certificates, key), chain, offline: true);
    }
}
