using System.Buffers;
using System.Net;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Transfers;

[Collection(typeof(OnIdleClock))]
public sealed class MemoryBudgetTests(Nodes nodes)
{
    [Fact]
    public void Of_twenty_blobs_at_once_three_have_a_window_at_most_and_each_of_them_once()
    {
        var memory = new MemoryBudget();
        var blobs = Enumerable.Range(0, 20).Select(number => Digest.Of(SHA256.HashData([(byte)number]))).ToArray();

        blobs.Count(blob => memory.TryRentWindow(blob) is not null).ShouldBeInRange(1, 3);
        memory.TryRentWindow(blobs[0]).ShouldBeNull();

        memory.ReturnWindow(blobs[0]);
        memory.TryRentWindow(blobs[^1])!.Length.ShouldBe(MemoryBudget.WindowSize);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Buffers_of_any_sizes_never_overlap_and_are_all_within_one_array_of_the_budget(int seed)
    {
        var (memory, random) = (new MemoryBudget(), new Random(seed));
        List<(IMemoryOwner<byte> Owner, ArraySegment<byte> Bytes)> rented = [];
        var refusals = 0;
        for (var step = 0; step < 2000; step++)
        {
            var length = MemoryBudget.MinBlock + 1 + random.Next(TransferLimits.MaxBuffered >> random.Next(8));
            if (memory.TryRent(length) is { } owner)
            {
                MemoryMarshal.TryGetArray<byte>(owner.Memory, out var bytes).ShouldBeTrue();
                bytes.Count.ShouldBeInRange(length, length + MemoryBudget.MinBlock);
                bytes.Array!.Length.ShouldBe(MemoryBudget.MaxBytes);
                rented.TrueForAll(other => other.Bytes.Array == bytes.Array && !other.Bytes.AsSpan().Overlaps(bytes)).ShouldBeTrue();
                rented.Add((owner, bytes));
                continue;
            }

            // A second Dispose must not free what somebody else has rented since.
            var index = random.Next(rented.Count);
            var returned = rented[index].Owner;
            rented.RemoveAt(index);
            returned.Dispose();
            using var successor = memory.TryRent(MemoryBudget.MinBlock + 1).ShouldNotBeNull();
            returned.Dispose();
            using var next = memory.TryRent(MemoryBudget.MinBlock + 1);
            next?.Memory.Span.Overlaps(successor.Memory.Span).ShouldBeFalse();
            refusals++;
        }

        refusals.ShouldBeGreaterThan(100);
        rented.ForEach(buffer => buffer.Owner.Dispose());
        HasRoom(memory, MemoryBudget.MaxBytes).ShouldBeTrue();
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 900)]
    public async Task A_connection_reads_ahead_only_within_the_budget_and_returns_it_when_closed(bool isUsedUp, int leftInSocket)
    {
        var (memory, cancellation) = (new MemoryBudget(), TestContext.Current.CancellationToken);
        var taken = memory.TryRent(isUsedUp ? MemoryBudget.MaxBytes : 1).ShouldNotBeNull();
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, cancellation);
        using var sender = await listener.AcceptSocketAsync(cancellation);
        await sender.SendAsync(new byte[1000], cancellation);

        await using (var stream = new WideReadStream(socket, memory))
        {
            await stream.ReadExactlyAsync(new byte[100], cancellation);
            socket.Available.ShouldBe(leftInSocket);
        }

        taken.Dispose();
        HasRoom(memory, MemoryBudget.MaxBytes).ShouldBeTrue();
    }

    [Fact]
    public async Task An_idle_connection_does_not_keep_the_array_of_the_budget()
    {
        var memory = new MemoryBudget();
        var cancellation = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(listener.LocalEndpoint, cancellation);
        using var sender = await listener.AcceptSocketAsync(cancellation);
        await using var stream = new WideReadStream(socket, memory);
        await sender.SendAsync(new byte[1000], cancellation);

        await stream.ReadExactlyAsync(new byte[100], cancellation);
        var array = FindArray(memory);
        await stream.ReadExactlyAsync(new byte[900], cancellation);

        // Leaves the stack of the read.
        await Task.Yield();
        GC.Collect();
        array.IsAlive.ShouldBeFalse();
    }

    /// <summary>A buffered blob has no headers before its last byte, and the holder sends its second half only after the headers.</summary>
    [Fact]
    public Task A_small_blob_is_streamed_while_the_budget_is_used_up() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(1_000_000);
        var hasHeaders = new TaskCompletionSource();
        scenario.Add(FakePeer.Holding(blob, async exchange =>
        {
            await exchange.SendBlobHeadAsync(blob);
            await exchange.SendAsync(blob.Bytes.AsMemory(0, blob.Length / 2));
            await hasHeaders.Task;
            await exchange.SendAsync(blob.Bytes.AsMemory(blob.Length / 2));
        }));
        await scenario.StartAsync();
        var memory = scenario.Agent.Services.GetRequiredService<MemoryBudget>();
        var taken = memory.TryRent(MemoryBudget.MaxBytes).ShouldNotBeNull();

        using var client = await RawClient.ConnectAsync(scenario.Agent.Registry);
        await client.SendAsync("GET", blob.Path, "Connection: close");
        var answer = await client.ReadHeadAsync();
        hasHeaders.SetResult();
        await client.ReadBodyAsync(answer);

        answer.Status.ShouldBe(200);
        answer.Body.ToArray().AsSpan().SequenceEqual(blob.Bytes).ShouldBeTrue();
        taken.Dispose();
        await Eventually.IsTrueAsync(() => HasRoom(memory, MemoryBudget.MaxBytes), "the transfer has returned its memory");
    });

    [Fact]
    public Task A_response_returns_its_block_to_the_budget_when_the_client_leaves() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(4 * TestBlob.Large);
        scenario.Add(FakePeer.Holding(blob));
        await scenario.StartAsync();
        var memory = scenario.Agent.Services.GetRequiredService<MemoryBudget>();
        using (var client = await RawClient.ConnectAsync(scenario.Agent.Registry, receiveBuffer: 4096))
        {
            await client.SendAsync("GET", blob.Path);
            await client.ReadHeadAsync();

            await Eventually.IsTrueAsync(
                () => !HasRoom(memory, MemoryBudget.MaxBytes) && HasRoom(memory, MemoryBudget.MaxBytes - TransferLimits.Block),
                "the response holds one block");
            client.Reset();
        }

        await Eventually.IsTrueAsync(() => HasRoom(memory, MemoryBudget.MaxBytes), "the response has returned its block");
    });

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference FindArray(MemoryBudget memory)
    {
        using var buffer = memory.TryRent(MemoryBudget.MinBlock + 1).ShouldNotBeNull();
        MemoryMarshal.TryGetArray<byte>(buffer.Memory, out var bytes).ShouldBeTrue();
        return new WeakReference(bytes.Array);
    }

    private static bool HasRoom(MemoryBudget memory, int length)
    {
        using var buffer = memory.TryRent(length);
        return buffer is not null;
    }
}
