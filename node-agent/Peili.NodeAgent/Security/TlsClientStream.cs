using System.Net;
using System.Net.Sockets;

namespace Peili.NodeAgent.Security;

/// <summary>A connection that this agent began.</summary>
/// <param name="session">Encrypts.</param>
/// <param name="socket">Owned.</param>
internal sealed class TlsClientStream(TlsSession session, NetworkStream socket) : TlsStream(session, socket, socket, Width)
{
    private const int Width = 256 * 1024;

    /// <summary>Connects as the HTTP client would, and proves each end to the other.</summary>
    public static async ValueTask<Stream> ConnectAsync(DnsEndPoint peer, MutualTls tls, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        TlsClientStream? stream = null;
        try
        {
            await socket.ConnectAsync(peer, cancellationToken);
            stream = new TlsClientStream(tls.Connect(), new NetworkStream(socket, ownsSocket: true));
            await stream.ShakeHandsAsync(cancellationToken);
            return stream;
        }
        catch
        {
            stream?.Dispose();
            socket.Dispose();
            throw;
        }
    }

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        socket.Dispose();
    }
}
