using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Upstream;

namespace Peili.Walk.Tests.Support;

/// <summary>
/// Serves the site's registry by HTTPS, because containerd needs a hosts file for plain HTTP, and the nodes are to have none.
/// While the registry is off, it closes each connection before the handshake.
/// </summary>
internal sealed class TlsFront : IAsyncDisposable
{
    private readonly Machine _registry;
    private readonly Socket _listener;
    private readonly X509Certificate2 _certificate;
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _accepting;

    /// <summary>Takes over a listening socket. The certificate is valid for its address, and for the host name if there is one.</summary>
    public TlsFront(Site site, Socket listener, string? host = null)
    {
        (_registry, _listener) = (site.Cluster.Upstream.Machine, listener);
        var (certificate, key) = site.Authority.Issue(identity: null, address: EndPoint.Address, host: host);
        _certificate = X509Certificate2.CreateFromPem(certificate, key);
        _accepting = AcceptAsync();
    }

    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndPoint!;

    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _accepting;
        _listener.Dispose();
        _certificate.Dispose();
        _ending.Dispose();
    }

    private async Task AcceptAsync()
    {
        var connections = new List<Task>();
        try
        {
            while (true)
            {
                connections.Add(ForwardAsync(await _listener.AcceptAsync(_ending.Token)));
                connections.RemoveAll(connection => connection.IsCompletedSuccessfully);
            }
        }
        catch (OperationCanceledException)
        {
            await Task.WhenAll(connections);
        }
    }

    private async Task ForwardAsync(Socket accepted)
    {
        await using var client = new SslStream(new NetworkStream(accepted, ownsSocket: true));
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(_ending.Token);
        try
        {
            var plain = new IPEndPoint(_registry.Address, new Uri($"http://{UpstreamRegistry.Host}").Port);
            await using var registry = new NetworkStream(await _registry.ConnectAsync(plain, closing.Token), ownsSocket: true);
            await client.AuthenticateAsServerAsync(new SslServerAuthenticationOptions { ServerCertificate = _certificate }, closing.Token);
            Task[] copies = [client.CopyToAsync(registry, closing.Token), registry.CopyToAsync(client, closing.Token)];
            await Task.WhenAny(copies);
            await closing.CancelAsync();
            await Task.WhenAll(copies);
        }
        catch (Exception failure) when (failure is SocketException or IOException or AuthenticationException or OperationCanceledException)
        {
            // One side has closed the connection, and the other side now sees that.
        }
    }
}
