using System.Net;
using System.Net.Sockets;

namespace Peili.NodeAgent.Upstream;

/// <summary>Connects as containerd does (RFC 6555): a dead route of one address family does not hide the other.</summary>
internal static class DualStack
{
    /// <summary>The head start of the preferred family, as in Go's dialer.</summary>
    private static readonly TimeSpan s_fallbackDelay = TimeSpan.FromMilliseconds(300);

    /// <summary>A <see cref="SocketsHttpHandler.ConnectCallback"/>.</summary>
    public static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var addresses = await Dns.GetHostAddressesAsync(context.DnsEndPoint.Host, cancellationToken);
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var attempts = addresses.GroupBy(address => address.AddressFamily)
            .Select((family, index) => ConnectAsync([.. family], context.DnsEndPoint.Port, index * s_fallbackDelay, race.Token)).ToList();
        Socket? winner = null;
        await foreach (var attempt in Task.WhenEach(attempts))
        {
            if (attempt.IsCompletedSuccessfully && winner is null)
            {
                winner = await attempt;
                await race.CancelAsync();
            }
            else if (attempt.IsCompletedSuccessfully)
            {
                (await attempt).Dispose();
            }
        }

        // Without a winner, the first attempt throws its error.
        winner ??= attempts.Count > 0 ? await attempts[0] : throw new SocketException((int)SocketError.HostNotFound);
        return new NetworkStream(winner, ownsSocket: true);
    }

    private static async Task<Socket> ConnectAsync(IPAddress[] addresses, int port, TimeSpan delay, CancellationToken cancellationToken)
    {
        await Task.Delay(delay, cancellationToken);
        var socket = new Socket(addresses[0].AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(addresses, port, cancellationToken);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
