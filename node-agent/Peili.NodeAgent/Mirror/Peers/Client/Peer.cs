using System.Net;
using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Client;

/// <summary>Another node's agent.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="Address">Of its peer endpoint.</param>
internal readonly record struct Peer(string Name, IPEndPoint Address)
{
    public static Peer Of(LookupCandidate member) => new(member.Name, member.Address.ToEndPoint());

    public override string ToString() => $"{Name} ({Address})";
}
