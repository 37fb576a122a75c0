using System.Net;
using System.Security.Cryptography.X509Certificates;
using Peili.AgentApi.Security;
using Peili.Containerd.Hosts;
using Peili.NodeAgent.Configuration;

namespace Peili.NodeAgent.Upstream;

/// <summary>Creates transports that connect as containerd does: through its proxies, and with the certificates of hosts.toml.</summary>
internal static class RegistryHandlers
{
    private const int MaxHeaderKibibytes = 32;

    /// <summary>
    /// A change of DNS or of the node's trust store counts after this time; until then a former server can name an old tag.
    /// It is what cluster DNS caches for, and shorter than the time after which NAT gateways silently drop an idle connection.
    /// </summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(30);

    /// <param name="proxy">containerd's proxies; null for none.</param>
    /// <param name="time">The clock.</param>
    public static RegistryHandlerFactory Through(IWebProxy? proxy, TimeProvider time) =>
        (settings, connection) => Create(settings, connection, proxy, time);

    private static SocketsHttpHandler Create(RegistryHost settings, RegistryConnection connection, IWebProxy? proxy, TimeProvider time)
    {
        var verifier = new CertificateVerifier(settings, time);
        X509Certificate2[] clients = [.. settings.Clients.Select(ReadKeyPair)];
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
            ConnectCallback = async (context, cancellationToken) =>
            {
                var stream = await DualStack.ConnectAsync(context, cancellationToken);
                connection.RecordProgress();
                return stream;
            },
        };
        handler.SslOptions.ClientCertificates = [.. clients];
        handler.SslOptions.CertificateChainPolicy = CertificateVerifier.CreatePolicy();
        handler.SslOptions.RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            var trust = verifier.Verify(certificate, chain, errors);
            connection.RecordHandshake(trust);
            return trust == CertificateTrust.Trusted;
        };
        return handler;
    }

    private static X509Certificate2 ReadKeyPair(ClientCertificate client) =>
        KeyPair.FromPem(File.ReadAllText(client.Certificate), File.ReadAllText(client.Key ?? client.Certificate));
}
