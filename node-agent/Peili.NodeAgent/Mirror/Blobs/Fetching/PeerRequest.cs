using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>One request to a peer.</summary>
/// <param name="Method">GET, or HEAD if no body is wanted.</param>
/// <param name="Content">The blob, manifest or tag.</param>
/// <param name="Timeout">The time that the peer may take, beyond the round trips and the wait of <see cref="Relay"/>.</param>
internal sealed record PeerRequest(HttpMethod Method, ContentRequest Content, TimeSpan Timeout)
{
    /// <summary>The part that is wanted; null for all.</summary>
    public ByteRange? Range { get; init; }

    /// <summary>The blob's length, if known. A peer that reports another one has a damaged copy.</summary>
    public long? Total { get; init; }

    /// <summary>Set if the peer may send a blob that it is still downloading.</summary>
    public RelayQuestion? Relay { get; init; }

    /// <summary>The factor by which a busy node waits longer before it asks the next holder too.</summary>
    public double Slowdown { get; init; } = 1;

    /// <summary>This node's architecture, to get the version of a tag.</summary>
    public string? Architecture { get; init; }
}
