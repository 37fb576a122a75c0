using System.Net;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>Tells known members by their address, for whatever must choose whom to serve. The addresses are at most a second old.</summary>
internal sealed class MemberAddresses(OtherMembers others, TimeProvider time)
{
    private static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private HashSet<IPAddress> _addresses = [];
    private long? _readAt;

    /// <summary>Whether a live member other than this node has the address.</summary>
    public bool Contains(IPAddress address)
    {
        lock (_lock)
        {
            if (_readAt is not { } readAt || time.GetElapsedTime(readAt) >= MaxAge)
            {
                _readAt = time.GetTimestamp();
                _addresses = [.. others().Where(member => member.IsLive).Select(member => member.Address.ToEndPoint().Address)];
            }

            return _addresses.Contains(address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address);
        }
    }
}
