using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>A source of some of a blob's bytes.</summary>
/// <param name="Peer">The node that sent them; null for this node's own download from upstream.</param>
/// <param name="Root">The origin or holder whose bytes the peer only passed on; null if the peer sent its stored copy.</param>
internal readonly record struct Contributor(Peer? Peer, string? Root = null)
{
    public static Contributor Upstream => default;

    public bool IsHolder => Peer is not null && Root is null;

    /// <summary>Returns the source of the bytes that a body has returned last.</summary>
    public static Contributor Of(BodyStream body) => new(body.Peer, body.IsGrowing ? body.Answer.Path[0] : null);
}
