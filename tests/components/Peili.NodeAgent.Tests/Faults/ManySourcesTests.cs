using Microsoft.Extensions.Logging;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Faults;

/// <summary>Fault injection: several holders on bare sockets, none of which is fast, and one of which may be worse than that.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class ManySourcesTests(Nodes nodes)
{
    private const int BytesPerSecond = 40_000_000;

    private static readonly Lazy<TestBlob> s_blob = new(() => TestBlob.Random((int)SplitBody.MinLength + (32 * 1024 * 1024)));

    private readonly TestBlob _blob = s_blob.Value;

    [Fact]
    public Task A_large_blob_comes_from_several_holders_at_once() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var holders = Enumerable.Range(0, 3).Select(_ => scenario.Add(FakePeer.Holding(_blob, SendAsync))).ToArray();
        await scenario.StartAsync();

        ShouldBeWhole(scenario, await scenario.FetchAsync(_blob));

        holders.Count(holder => holder.Gets.Any(request => request.Range != null)).ShouldBeGreaterThan(1);
    });

    [Fact]
    public Task A_holder_that_paused_once_sends_parts_again() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var requests = 0;
        var first = scenario.Add(FakePeer.Holding(_blob, exchange => SendAsync(exchange, BytesPerSecond / 4)));
        var paused = scenario.Add(FakePeer.HoldingOnce(() => first.Gets.Count > 0, _blob, exchange => Interlocked.Increment(ref requests) == 25 ? exchange.HangAsync() : SendAsync(exchange)));
        await scenario.StartAsync();

        ShouldBeWhole(scenario, await scenario.FetchAsync(_blob));

        paused.Gets.ShouldContain(request => request.SliceOf(_blob.Length).End > _blob.Length * 0.85);
    });

    [Fact]
    public Task A_large_blob_goes_on_from_its_only_holder_when_no_second_stream_begins() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var requests = 0;
        var holder = scenario.Add(FakePeer.Holding(_blob, exchange => Interlocked.Increment(ref requests) == 1 ? SendAsync(exchange) : exchange.HangAsync()));
        await scenario.StartAsync();

        ShouldBeWhole(scenario, await scenario.FetchAsync(_blob));

        holder.Gets.Count.ShouldBeGreaterThan(1);
        scenario.Agent.Statistics.Resumptions.ShouldBe(0);
    });

    [Fact]
    public Task Without_upstream_an_only_holder_that_closed_all_its_streams_is_asked_again() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        // One part starts the split. On a busy machine its trial could end before many more.
        const int good = 1;
        var parts = 0;
        var holder = scenario.Add(FakePeer.Holding(_blob, exchange =>
            exchange.Request.SliceOf(_blob.Length).End == _blob.Length || Interlocked.Increment(ref parts) <= good ? SendAsync(exchange) : exchange.SendBlobShortAsync(_blob, 1000)));
        await scenario.StartAsync();

        ShouldBeWhole(scenario, await scenario.FetchAsync(_blob));

        parts.ShouldBeGreaterThan(good);
        holder.Gets[^1].Range.ShouldNotBeNull().ShouldEndWith($"-{_blob.Length - 1}");
    });

    [Theory]
    [InlineData("silent")]
    [InlineData("slow")]
    [InlineData("resets")]
    [InlineData("ends early")]
    [InlineData("fails")]
    [InlineData("has it not")]
    [InlineData("has another length")]
    public Task One_of_several_that_is_no_good_spoils_nothing(string fault) => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var first = scenario.Add(FakePeer.Holding(_blob, SendAsync));
        var isWorse = false;
        var bad = scenario.Add(FakePeer.HoldingOnce(() => first.Gets.Count > 0, _blob, async exchange =>
        {
            isWorse = true;
            await SendBadlyAsync(exchange, fault);
        }));
        scenario.Add(FakePeer.HoldingOnce(() => isWorse, _blob, SendAsync));
        await scenario.StartAsync();

        ShouldBeWhole(scenario, await scenario.FetchAsync(_blob));

        bad.Gets.ShouldNotBeEmpty();
    });

    [Fact]
    public Task When_one_of_several_sent_wrong_bytes_none_is_blamed_and_upstream_sends_it_or_else_one_of_them() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var wrongBytes = (byte[])_blob.Bytes.Clone();
        for (var at = 0; at < wrongBytes.Length; at += 100_000)
        {
            wrongBytes[at] ^= 1;
        }

        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(401));
        var path = $"/v2/team/app/blobs/{_blob.Digest}?ns={upstream.Address}";
        var right = scenario.Add(FakePeer.Holding(_blob, SendAsync));
        var wrong = scenario.Add(FakePeer.HoldingOnce(() => right.Gets.Count > 0, _blob, exchange => exchange.SendBlobAsync(_blob, wrongBytes)));
        await scenario.StartAsync();
        scenario.Know(upstream);

        (await scenario.FetchAsync(path)).EndedShort.ShouldBeTrue();
        wrong.Gets.ShouldNotBeEmpty();
        scenario.Agent.Statistics.WrongDigests.ShouldBe(1);
        scenario.Agent.Health.SentWrong(right.Peer, _blob.Digest).ShouldBeFalse();
        scenario.Agent.Health.SentWrong(wrong.Peer, _blob.Digest).ShouldBeFalse();

        await scenario.IsNotFoundAsync(path);

        // The wrong one can be asked first. For a damaged copy, the manual promises only kubelet's retry.
        var answer = await scenario.FetchAsync(_blob);
        if (answer.EndedShort)
        {
            answer = await scenario.FetchAsync(_blob);
        }

        ShouldBeWhole(scenario, answer);
    });

    private void ShouldBeWhole(FaultScenario scenario, RawResponse answer)
    {
        answer.Status.ShouldBe(200);
        answer.EndedShort.ShouldBeFalse($"after {answer.Body.Length} bytes\n{string.Join('\n', scenario.Agent.Log.AtLeast(LogLevel.Information))}");
        answer.Body.ToArray().AsSpan().SequenceEqual(_blob.Bytes).ShouldBeTrue();
    }

    private Task SendAsync(FakeExchange exchange) => SendAsync(exchange, BytesPerSecond);

    private async Task SendAsync(FakeExchange exchange, int bytesPerSecond)
    {
        const int steps = 50;
        var slice = exchange.Request.SliceOf(_blob.Length);
        await exchange.SendBlobHeadAsync(_blob);
        for (var offset = slice.Offset; offset < slice.End; offset += bytesPerSecond / steps)
        {
            await exchange.SendAsync(_blob.Bytes.AsMemory((int)offset, (int)Math.Min(bytesPerSecond / steps, slice.End - offset)));
            await exchange.DelayAsync(TimeSpan.FromSeconds(1) / steps);
        }
    }

    private async Task SendBadlyAsync(FakeExchange exchange, string fault)
    {
        switch (fault)
        {
            case "silent":
                await exchange.HangAsync();
                break;
            case "slow":
                await SendAsync(exchange, 100_000);
                break;
            case "resets":
                await exchange.SendBlobHeadAsync(_blob);
                exchange.Reset();
                break;
            case "ends early":
                await exchange.SendBlobShortAsync(_blob, 100_000);
                break;
            case "fails":
                await exchange.SendEmptyAsync(500);
                break;
            case "has it not":
                await exchange.SendEmptyAsync(404);
                break;
            case "has another length":
                await exchange.SendHeadAsync(206, ("Content-Length", "1000"), ("Content-Range", $"bytes {exchange.Request.SliceOf(_blob.Length).Offset}-{exchange.Request.SliceOf(_blob.Length).Offset + 999}/{_blob.Length + 1}"));
                await exchange.SendAsync(new byte[1000]);
                break;
        }
    }
}
