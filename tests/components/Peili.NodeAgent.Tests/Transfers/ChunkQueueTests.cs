using System.Net;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Tests.Transfers;

public sealed class ChunkQueueTests
{
    private static readonly Peer s_one = new("one", new IPEndPoint(IPAddress.Loopback, 1));
    private static readonly Peer s_two = new("two", new IPEndPoint(IPAddress.Loopback, 2));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public void Bytes_are_read_in_order_with_their_senders_however_streams_interleave_and_fail(int seed)
    {
        const int start = 1000;
        var (random, blob, senders) = (new Random(seed), new byte[100_000], new Peer[100_000]);
        random.NextBytes(blob);
        var queue = Create(start, blob.Length, chunks: 5, size: 777);
        var streams = new Chunk?[4];
        var buffer = new byte[1000];
        List<byte> read = [];
        while (queue.Head is not null)
        {
            var index = random.Next(streams.Length);
            if (streams[index] is not { } chunk)
            {
                queue.Unassigned.TryRead(out streams[index]);
                streams[index]?.Sender = index % 2 == 0 ? s_one : s_two;
            }
            else if (chunk.Filled == chunk.Memory.Length || random.Next(10) == 0)
            {
                queue.Return(chunk);
                streams[index] = null;
            }
            else
            {
                var (offset, length) = ((int)chunk.Offset + chunk.Filled, random.Next(chunk.Memory.Length - chunk.Filled) + 1);
                blob.AsMemory(offset, length).CopyTo(chunk.Memory[chunk.Filled..]);
                senders.AsSpan(offset, length).Fill(chunk.Sender!.Value);
                chunk.Filled += length;
            }

            var count = queue.Read(buffer.AsSpan(0, random.Next(1, buffer.Length)), out var sender);
            senders.AsSpan(start + read.Count, count).ContainsAnyExcept(sender).ShouldBeFalse();
            read.AddRange(buffer.AsSpan(0, count));
        }

        read.ShouldBe(blob[start..]);
    }

    [Fact]
    public void A_buffer_is_used_again_only_after_it_has_been_read()
    {
        var queue = Create(0, 1000, chunks: 1, size: 60);
        Finish(queue, filled: 60);

        queue.Read(new byte[59], out _).ShouldBe(59);
        queue.Unassigned.Count.ShouldBe(0);
        queue.Read(new byte[59], out _).ShouldBe(1);
        queue.Read(new byte[59], out _).ShouldBe(0);

        Finish(queue, filled: 0).Offset.ShouldBe(60);
    }

    [Fact]
    public void Missing_bytes_are_assigned_before_later_chunks()
    {
        var queue = Create(0, 1000, chunks: 3, size: 100);
        Finish(queue, filled: 30);

        var rest = Finish(queue, filled: 70);

        (rest.Offset, rest.Memory.Length).ShouldBe((30, 70));
    }

    [Fact]
    public void A_stopped_queue_ends_after_the_chunks_that_it_has()
    {
        var queue = Create(0, 1000, chunks: 1, size: 100);
        queue.Stop();
        Finish(queue, filled: 100);

        queue.Read(new byte[200], out _).ShouldBe(100);
        queue.Read(new byte[200], out _).ShouldBe(0);
        queue.Head.ShouldBeNull();
    }

    private static ChunkQueue Create(long start, long end, int chunks, int size) =>
        new(start, end, Enumerable.Range(0, chunks).Select(_ => new byte[size].AsMemory()));

    private static Chunk Finish(ChunkQueue queue, int filled)
    {
        queue.Unassigned.TryRead(out var chunk).ShouldBeTrue();
        chunk.Filled = filled;
        queue.Return(chunk);
        return chunk;
    }
}
