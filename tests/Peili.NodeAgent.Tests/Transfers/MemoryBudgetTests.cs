using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd;
using Peili.Containerd.Tests.Support;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Transfers;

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

    [Fact]
    public void A_buffer_that_one_thread_returns_serves_the_next_blob_on_another()
    {
        var memory = new MemoryBudget();
        var pool = memory.Buffers;
        var buffer = pool.Rent(TransferLimits.MaxBuffered);
        var other = new Thread(() => pool.Return(buffer));
        other.Start();
        other.Join();

        memory.Buffers.Rent(TransferLimits.MaxBuffered).ShouldBeSameAs(buffer);
        GC.KeepAlive(pool);
    }

    [Theory]
    [InlineData(false, 0)]
    [InlineData(true, 900)]
    public async Task A_connection_reads_ahead_only_within_the_budget_and_returns_it_when_closed(bool isUsedUp, int leftInSocket)
    {
        var (memory, cancellation) = (new MemoryBudget(), TestContext.Current.CancellationToken);
        var taken = isUsedUp ? MemoryBudget.MaxBytes : 0;
        memory.TryReserve(taken).ShouldBeTrue();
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

        memory.Release(taken);
        memory.TryReserve(MemoryBudget.MaxBytes).ShouldBeTrue();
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
        memory.TryReserve(MemoryBudget.MaxBytes).ShouldBeTrue();

        using var client = await RawClient.ConnectAsync(scenario.Agent.Registry);
        await client.SendAsync("GET", blob.Path, "Connection: close");
        var answer = await client.ReadHeadAsync();
        hasHeaders.SetResult();
        await client.ReadBodyAsync(answer);

        answer.Status.ShouldBe(200);
        answer.Body.ToArray().AsSpan().SequenceEqual(blob.Bytes).ShouldBeTrue();
        memory.Release(MemoryBudget.MaxBytes);
        await Eventually.IsTrueAsync(() => memory.TryReserve(MemoryBudget.MaxBytes), "the transfer has returned its memory");
    });
}
