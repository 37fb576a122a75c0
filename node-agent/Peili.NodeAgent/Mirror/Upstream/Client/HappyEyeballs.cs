using System.Net;
using System.Net.Sockets;

namespace Peili.NodeAgent.Mirror.Upstream.Client;

/// <summary>Connects to the first of a name's addresses that responds (RFC 8305). As with containerd, a dead one hides no other.</summary>
internal static class HappyEyeballs
{
    private const int MaxAddresses = 16;

    /// <summary>The head start of each address. Go's dialer gives the same to the preferred family.</summary>
    private static readonly TimeSpan s_headStart = TimeSpan.FromMilliseconds(300);

    /// <exception cref="SocketException">No address accepts the connection.</exception>
    public static async Task<Socket> ConnectAsync(IReadOnlyList<IPAddress> addresses, int port, CancellationToken cancellationToken)
    {
        using var race = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        List<Task<Socket>> attempts = [];
        foreach (var address in AlternateFamilies(addresses).Take(MaxAddresses))
        {
            attempts.Add(ConnectAsync(address, port, race.Token));
            IEnumerable<Task> pending = attempts.Where(attempt => !attempt.IsFaulted).Append(attempts[^1]);
            await Task.WhenAny(pending.Append(Task.Delay(s_headStart, race.Token)));
            if (attempts.Exists(attempt => attempt.IsCompletedSuccessfully) || race.IsCancellationRequested)
            {
                break;
            }
        }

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
        return winner ?? (attempts.Count > 0 ? await attempts[0] : throw new SocketException((int)SocketError.HostNotFound));
    }

    private static IEnumerable<IPAddress> AlternateFamilies(IReadOnlyList<IPAddress> addresses) => addresses
        .GroupBy(address => address.AddressFamily).SelectMany(family => family.Index())
        .OrderBy(entry => entry.Index).Select(entry => entry.Item);

    private static async Task<Socket> ConnectAsync(IPAddress address, int port, CancellationToken cancellationToken)
    {
        var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(address, port, cancellationToken);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
