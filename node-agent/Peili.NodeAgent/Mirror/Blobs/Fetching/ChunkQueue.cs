using System.Threading.Channels;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>A reorder buffer. Streams take chunks of a blob and fill them concurrently, and one reader gets the bytes in order.</summary>
internal sealed class ChunkQueue
{
    private readonly Channel<Chunk> _unassigned = Channel.CreateUnboundedPrioritized(
        new UnboundedPrioritizedChannelOptions<Chunk> { Comparer = Comparer<Chunk>.Create((a, b) => a.Offset.CompareTo(b.Offset)) });

    private readonly Queue<Chunk> _unread = [];
    private long _next;
    private long _end;
    private int _position;

    /// <param name="start">The offset of the first byte.</param>
    /// <param name="end">The offset after the last byte.</param>
    /// <param name="buffers">One for each chunk. Each is used again when its chunk has been read.</param>
    public ChunkQueue(long start, long end, IEnumerable<Memory<byte>> buffers)
    {
        _next = start;
        _end = end;
        foreach (var buffer in buffers)
        {
            Add(buffer);
        }

        Head = _unread.Peek();
    }

    /// <summary>The chunks that no stream has taken, lowest offset first.</summary>
    public ChannelReader<Chunk> Unassigned => _unassigned.Reader;

    /// <summary>The chunk with the next byte; null after the last one.</summary>
    public Chunk? Head { get; private set; }

    /// <summary>Ends a stream's work on a chunk. Missing bytes go to the next free stream.</summary>
    public void Return(Chunk chunk)
    {
        var filled = chunk.Filled;
        var rest = filled < chunk.Memory.Length ? new Chunk(chunk.Offset + filled, chunk.Memory[filled..]) { Sender = chunk.Sender } : null;
        if (rest is not null)
        {
            _unassigned.Writer.TryWrite(rest);
        }

        chunk.Ended.SetResult(rest);
    }

    /// <summary>Adds no further chunks.</summary>
    public void Stop() => _end = _next;

    /// <summary>Copies the next bytes that have arrived, all from one sender. Returns zero if there are none yet.</summary>
    public int Read(Span<byte> destination, out Peer sender)
    {
        while (Head is { Ended.Task.IsCompleted: true } ended && ended.Filled == _position)
        {
            if (ended.Ended.Task.Result is null)
            {
                Add(_unread.Dequeue().Memory);
            }

            Head = ended.Ended.Task.Result ?? _unread.FirstOrDefault();
            _position = 0;
        }

        var count = Math.Min(destination.Length, (Head?.Filled ?? 0) - _position);
        Head?.Memory.Span.Slice(_position, count).CopyTo(destination);
        _position += count;
        sender = Head?.Sender ?? default;
        return count;
    }

    private void Add(Memory<byte> buffer)
    {
        if (_next < _end)
        {
            var chunk = new Chunk(_next, buffer[..(int)Math.Min(buffer.Length, _end - _next)]);
            _next += chunk.Memory.Length;
            _unread.Enqueue(chunk);
            _unassigned.Writer.TryWrite(chunk);
        }
    }
}
