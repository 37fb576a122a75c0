using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Peili.NodeAgent.Mirror.Peers.Security;

/// <summary>
/// The connections of one listener that have not proven yet who they are. A port scanner, a health checker or a broken load balancer opens thousands and
/// says nothing, and each takes memory until its time is over: so there are few places, and one more ends the oldest connection of whoever has most. A known
/// member gets a place as long as a stranger has one.
/// </summary>
/// <param name="isMember">Tells known members by their address; where it is not given there are none.</param>
internal sealed class Handshakes(Func<IPAddress, bool>? isMember = null)
{
    /// <summary>Agents shake hands in milliseconds, so this is thousands a second; unfinished ones take some 50 KiB each.</summary>
    public const int Most = 256;

    /// <summary>Agents begin fewer with each other at once.</summary>
    private const int FewOfOneAddress = 8;

    private readonly Lock _lock = new();
    private readonly List<ConnectionContext> _oldestFirst = [];

    /// <summary>Gives a connection a place until <see cref="End"/>; false when every place is taken by somebody who has few.</summary>
    public bool TryBegin(ConnectionContext connection)
    {
        ConnectionContext? ended = null;
        lock (_lock)
        {
            if (_oldestFirst.Count >= Most)
            {
                ended = OldestOfMany(AddressOf(connection))
                    ?? OldestOfMany(_oldestFirst.GroupBy(AddressOf).MaxBy(group => group.Count())!.Key)
                    ?? (IsMember(connection) ? _oldestFirst.Find(other => !IsMember(other)) : null);
                if (ended is null)
                {
                    return false;
                }

                _oldestFirst.Remove(ended);
            }

            _oldestFirst.Add(connection);
        }

        ended?.Abort(new ConnectionAbortedException("The TLS handshake is unfinished, and other clients are waiting."));
        return true;
    }

    /// <summary>The handshake is over, or the connection is.</summary>
    public void End(ConnectionContext connection)
    {
        lock (_lock)
        {
            _oldestFirst.Remove(connection);
        }
    }

    private ConnectionContext? OldestOfMany(IPAddress? address)
    {
        var count = 0;
        ConnectionContext? oldest = null;
        foreach (var connection in _oldestFirst)
        {
            if (Equals(AddressOf(connection), address))
            {
                oldest ??= connection;
                count++;
            }
        }

        return count > FewOfOneAddress ? oldest : null;
    }

    private bool IsMember(ConnectionContext connection) => isMember is not null && AddressOf(connection) is { } address && isMember(address);

    /// <summary>Who is at the other end.</summary>
    internal static IPAddress? AddressOf(ConnectionContext connection) => (connection.RemoteEndPoint as IPEndPoint)?.Address;
}
