using System.Security.Cryptography;
using Microsoft.Extensions.DependencyInjection;
using Peili.Containerd;
using Peili.Containerd.Tests.Support;
using Peili.NodeAgent.Common;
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
