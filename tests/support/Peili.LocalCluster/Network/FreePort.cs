using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Peili.LocalCluster.Network;

/// <summary>
/// Finds loopback addresses for processes that must be told their port. The ports are below the ephemeral range, so that no connection
/// takes one meanwhile. Each stays reserved until this process ends, so that no other test gets it, also not while nothing listens.
/// </summary>
public static class FreePort
{
    private static readonly ConcurrentBag<Socket> s_reservations = [];

    public static IPEndPoint Find()
    {
        while (true)
        {
            var address = new IPEndPoint(IPAddress.Loopback, Random.Shared.Next(10_000, 29_000));
            if (TryReserve(address))
            {
                return address;
            }
        }
    }

    /// <summary>Returns false if a test has reserved the port, or another program listens on it.</summary>
    public static bool TryReserve(IPEndPoint address)
    {
        ArgumentNullException.ThrowIfNull(address);

        // An abstract name is unique in the network namespace, like a port, and goes with its process.
        var reservation = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        try
        {
            reservation.Bind(new UnixDomainSocketEndPoint($"\0peili-test-port-{address.Port}"));
            using var listener = new TcpListener(address);
            listener.Start();
        }
        catch (SocketException taken) when (taken.SocketErrorCode == SocketError.AddressAlreadyInUse)
        {
            reservation.Dispose();
            return false;
        }

        s_reservations.Add(reservation);
        return true;
    }
}
