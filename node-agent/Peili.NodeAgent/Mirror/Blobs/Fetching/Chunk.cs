using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>A part of a blob that one node sends in one response. One stream writes it, while <see cref="ChunkQueue"/> reads it.</summary>
/// <param name="offset">The offset of its first byte in the blob.</param>
/// <param name="memory">The destination of its bytes.</param>
internal sealed class Chunk(long offset, Memory<byte> memory)
{
    private volatile int _filled;

    public long Offset => offset;

    public Memory<byte> Memory => memory;

    /// <summary>The number of bytes that have arrived.</summary>
    public int Filled { get => _filled; set => _filled = value; }

    /// <summary>The node that sends it. Before a stream has taken it: the node that failed to send it, if any.</summary>
    public Peer? Sender { get; set; }

    /// <summary>Completes when its stream no longer writes to it. The result is the chunk for the missing bytes, if any.</summary>
    public TaskCompletionSource<Chunk?> Ended { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}
