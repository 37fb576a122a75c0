using System.Net.Sockets;
using Tmds.DBus.Protocol;

namespace Peili.NodeAgent.Features.Remediation;

/// <summary>
/// A connection to systemd's own socket. systemd never answers a message that it reads together with <c>BEGIN</c>, the last line of authentication, and that line
/// has no reply to wait for. So it is sent early, with <c>AUTH</c>: when that is answered, systemd has read both.
/// </summary>
/// <param name="address">The socket, as a D-Bus address.</param>
/// <param name="path">The same, as a path.</param>
internal sealed class PrivateSocketOptions(string address, string path) : DBusConnectionOptions(address)
{
    protected override async ValueTask<SetupResult> SetupAsync(CancellationToken cancellationToken)
    {
        var setup = await base.SetupAsync(cancellationToken);
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
            setup.ConnectionStream = new EarlyBegin(socket);
            return setup;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    private sealed class EarlyBegin(Socket socket) : NetworkStream(socket, ownsSocket: true)
    {
        private bool _isAuthenticated;

        private static ReadOnlySpan<byte> Begin => "BEGIN\r\n"u8;

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (!_isAuthenticated && buffer.Span.SequenceEqual(Begin))
            {
                _isAuthenticated = true;
                return ValueTask.CompletedTask;
            }

            return base.WriteAsync(!_isAuthenticated && buffer.Span.StartsWith("AUTH "u8) ? (byte[])[.. buffer.Span, .. Begin] : buffer, cancellationToken);
        }
    }
}
