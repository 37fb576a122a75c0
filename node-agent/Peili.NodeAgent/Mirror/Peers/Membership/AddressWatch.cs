using System.Net;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>Chooses the advertised address while the node's addresses come and go.</summary>
/// <param name="configured">The value of <c>--advertise-address</c>, if any.</param>
/// <param name="isLocal">Returns true if the node has an address.</param>
/// <param name="detect">Returns the node's best address, given the last choice; loopback if it has none.</param>
internal sealed class AddressWatch(IPAddress? configured, Func<IPAddress, bool> isLocal, Func<IPAddress?, IPAddress> detect)
{
    private IPAddress? _current;

    /// <summary>A configured address that the node never had belongs to a NAT, and stays.</summary>
    private bool _wasConfiguredLocal;

    /// <summary>The address that was given, at the start or by <see cref="Configure"/>.</summary>
    public IPAddress? Configured { get; private set; } = configured;

    /// <summary>Replaces the configured address.</summary>
    public void Configure(IPAddress address)
    {
        Configured = address;
        _wasConfiguredLocal = false;
    }

    /// <summary>Returns the address to advertise now. A node without any address keeps its last one, which may return.</summary>
    public IPAddress Refresh()
    {
        if (Configured is not null)
        {
            var hasConfigured = isLocal(Configured);
            _wasConfiguredLocal |= hasConfigured;
            if (hasConfigured || !_wasConfiguredLocal)
            {
                return _current = Configured;
            }
        }

        var detected = detect(_current);
        return _current = _current is not null && IPAddress.IsLoopback(detected) ? _current : detected;
    }
}
