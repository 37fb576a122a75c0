using System.Net;
using System.Net.Sockets;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>A <see cref="SocketsHttpHandler"/> that knows its sockets. Thread-safe.</summary>
internal sealed class ConnectionPool : IDisposable
{
    private readonly Lock _lock = new();
    private readonly List<(string Host, IPAddress Address, Socket Socket)> _connections = [];
    private readonly HttpMessageInvoker _http;

    /// <param name="handler">The handler, which this object then owns.</param>
    /// <param name="resolver">Resolves the names that it connects to.</param>
    /// <param name="onConnected">Called for each new connection.</param>
    public ConnectionPool(SocketsHttpHandler handler, NodeResolver resolver, Action onConnected)
    {
        handler.ConnectCallback = async (context, cancellationToken) =>
        {
            var host = context.DnsEndPoint.Host.Trim('[', ']');
            var addresses = await resolver.ResolveAsync(host, cancellationToken);
            var socket = await HappyEyeballs.ConnectAsync(addresses, context.DnsEndPoint.Port, cancellationToken);
            lock (_lock)
            {
                _connections.Add((host, ((IPEndPoint)socket.RemoteEndPoint!).Address, socket));
            }

            onConnected();
            return new NetworkStream(socket, ownsSocket: true);
        };
        _http = new HttpMessageInvoker(handler);
    }

    public bool HasConnections => ListOpen().Count > 0;

    /// <summary>True if the other end of a connection acknowledges nothing, as after the restart of a NAT gateway.</summary>
    public bool HasDeadConnection => ListOpen().Exists(connection => IsRetransmitting(connection.Socket));

    /// <summary>Returns true if a connection to a host leads to an address that the host no longer has.</summary>
    public bool HasFormerAddress(string host, IPAddress[] addresses) =>
        ListOpen().Exists(connection => connection.Host == host && !addresses.Contains(connection.Address));

    public Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        _http.SendAsync(request, cancellationToken);

    public void Dispose() => _http.Dispose();

    /// <summary>Reads <c>tcpi_retransmits</c>, the number of timeouts since the last acknowledgement (tcp(7)).</summary>
    private static bool IsRetransmitting(Socket socket)
    {
        const int tcp = 6, tcpInfo = 11, retransmits = 2;
        Span<byte> info = stackalloc byte[8];
        try
        {
            return socket.GetRawSocketOption(tcp, tcpInfo, info) > retransmits && info[retransmits] > 0;
        }
        catch (Exception exception) when (exception is ObjectDisposedException or SocketException)
        {
            // It has just been closed, so no request waits on it.
            return false;
        }
    }

    private List<(string Host, IPAddress Address, Socket Socket)> ListOpen()
    {
        lock (_lock)
        {
            _connections.RemoveAll(connection => connection.Socket.SafeHandle.IsClosed);
            return [.. _connections];
        }
    }
}
