using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Faults;

/// <summary>Fault injection: peers on bare sockets whose bodies stand still, connection open.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class StalledBodyTests(Nodes nodes)
{
    [Fact]
    public Task A_body_that_stands_still_goes_on_from_another_holder() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        var first = scenario.Add(FakePeer.Holding(blob, exchange => SendThenHangAsync(exchange, blob, blob.Length / 2)));
        var second = scenario.Add(FakePeer.HoldingOnce(() => first.Gets.Count > 0, blob));
        await scenario.StartAsync();

        var answer = await scenario.FetchAsync(blob);

        answer.Body.ToArray().AsSpan().SequenceEqual(blob.Bytes).ShouldBeTrue();

        // Once for the rest. On a busy machine either request is hedged: the first to this holder, the second to the other.
        second.Gets.Count(get => get.Range == $"bytes={blob.Length / 2}-{blob.Length - 1}").ShouldBe(1);
        second.Gets.Count.ShouldBeLessThanOrEqualTo(1 + (int)scenario.Agent.Statistics.Hedges);
        scenario.Agent.Statistics.Resumptions.ShouldBe(1);
    });

    [Fact]
    public Task Without_another_holder_it_ends_in_order() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(TestBlob.Large);
        scenario.Add(FakePeer.Holding(blob, exchange => SendThenHangAsync(exchange, blob, blob.Length / 2)));
        await scenario.StartAsync();

        var answer = await scenario.FetchAsync(blob);

        answer.EndedShort.ShouldBeTrue();
        answer.WasReset.ShouldBeFalse();
    });

    [Theory]
    [InlineData(TestBlob.Small)]
    [InlineData(TestBlob.Large)]
    public Task A_holder_that_sends_headers_and_no_byte_is_a_miss(int length) => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var blob = TestBlob.Random(length);
        scenario.Add(FakePeer.Holding(blob, exchange => SendThenHangAsync(exchange, blob, 0)));
        await scenario.StartAsync();

        await scenario.IsNotFoundAsync(blob.Path);
    });

    [Fact]
    public async Task While_its_holder_is_silent_a_node_keeps_its_children_waiting()
    {
        var (blob, time) = (TestBlob.Random(TestBlob.Large), new FakeTimeProvider());
        await using var holder = FakePeer.Holding(blob, exchange => SendThenHangAsync(exchange, blob, 1));
        await using var containerd = await ContainerdProcess.StartAsync();
        await using var agent = await TestAgent.StartAsync(containerd, [holder.Address], fetchTime: time);
        using var ingest = new ImitatedIngest(agent.Store, blob.Bytes);
        ingest.Open();
        var session = await agent.BeginSessionAsync(ingest);
        var address = new Uri($"http://{agent.Registry}{blob.Path}");
        using var response = await agent.Client.GetAsync(
            address, HttpCompletionOption.ResponseHeadersRead, TestContext.Current.CancellationToken);
        session.KeepAlive(TimeSpan.Zero);

        await Eventually.IsTrueAsync(
            () =>
            {
                time.Advance(TransferTiming.Tick);
                return session.IsLive;
            },
            "it is live again");

        agent.Health.HasFailed(FixedLocator.PeerAt(holder.Address), blob.Digest).ShouldBeFalse("it has not given up on the holder yet");
    }

    private static async Task SendThenHangAsync(FakeExchange exchange, TestBlob blob, int length)
    {
        await exchange.SendBlobHeadAsync(blob);
        await exchange.SendAsync(blob.Bytes.AsMemory(0, length));
        await exchange.HangAsync();
    }
}
