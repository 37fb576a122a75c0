using Microsoft.Extensions.DependencyInjection;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Upstream.Health;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Faults;

/// <summary>Fault injection: peers on bare sockets that send slowly, beside an upstream registry that answers, or does not.</summary>
[Collection(typeof(OnIdleClock))]
public sealed class SlowPeerTests(Nodes nodes)
{
    private readonly TestBlob _blob = TestBlob.Random(TestBlob.Large);

    [Theory]
    [InlineData(100_000)]
    [InlineData(1_000_000)]
    public Task A_slow_holder_is_left_for_upstream_and_not_asked_again(int bytesPerSecond) => FaultScenario.RunAsync(nodes, async scenario =>
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(401));
        var slow = scenario.Add(FakePeer.Holding(_blob, exchange => SendSlowlyAsync(exchange, bytesPerSecond)));
        await scenario.StartAsync();
        scenario.Know(upstream);

        var answer = await scenario.FetchAsync(PathAt($"{upstream.Address}"));

        answer.Status.ShouldBe(200);
        answer.EndedShort.ShouldBeTrue();
        answer.Body.ToArray().AsSpan().SequenceEqual(_blob.Bytes.AsSpan(0, (int)answer.Body.Length)).ShouldBeTrue();

        // containerd asks for the rest, here first.
        await scenario.IsNotFoundAsync(PathAt($"{upstream.Address}"), $"Range: bytes={answer.Body.Length}-");
        slow.Gets.Count.ShouldBe(1);
    });

    /// <summary>The first pull from a registry, on a platform without the registry secret: only labels name the registry yet, without its port.</summary>
    [Fact]
    public async Task A_slow_holder_is_left_for_a_registry_that_only_a_label_names()
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        var image = TestImage.Create("other.test/app:1", layers: 1, layerSize: 100);
        await containerd.ImportAsync(image);
        await containerd.CtrAsync("content", "label", $"{image.Target}", "containerd.io/distribution.source.registry.test=team/app");
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(401));
        using var hosts = new TestDirectory();
        Directory.CreateDirectory(hosts.PathOf("_default"));
        hosts.Write("_default/hosts.toml", $"server = \"http://{upstream.Address}\"\n\n[host]\n");
        await FaultScenario.RunAsync(containerd, async scenario =>
        {
            scenario.Add(FakePeer.Holding(_blob, exchange => SendSlowlyAsync(exchange, 1_000_000)));
            scenario.Change = options =>
            {
                HostsTarget.SetReleased(options.StatePath, released: true);
                return options with { HostsDirectory = hosts.Path };
            };
            await scenario.StartAsync();

            (await scenario.FetchAsync(PathAt("registry.test:5000"))).EndedShort.ShouldBeTrue();
        });
    }

    [Fact]
    public Task A_slow_holder_is_left_for_another_one_and_asked_last_from_then_on() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(401));
        var slow = scenario.Add(FakePeer.Holding(_blob, exchange => SendSlowlyAsync(exchange, 100_000)));
        scenario.Add(FakePeer.HoldingOnce(() => slow.Gets.Count > 0, _blob));
        await scenario.StartAsync();
        scenario.Know(upstream);

        ShouldBeWhole(await scenario.FetchAsync(PathAt($"{upstream.Address}")));
        ShouldBeWhole(await scenario.FetchAsync(PathAt($"{upstream.Address}")));

        slow.Gets.Count.ShouldBeLessThanOrEqualTo(1 + (int)scenario.Agent.Statistics.Hedges);
    });

    [Fact]
    public Task While_upstream_is_down_a_slow_holder_is_kept() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        scenario.Add(FakePeer.Holding(_blob, exchange => SendSlowlyAsync(exchange, 1_000_000)));
        await scenario.StartAsync();

        ShouldBeWhole(await scenario.FetchAsync(PathAt($"{await FakePeer.RefusingAsync()}")));
    });

    [Fact]
    public Task While_upstream_is_known_to_be_down_a_busy_holder_may_answer_late() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(503));
        scenario.Add(FakePeer.Holding(_blob, async exchange =>
        {
            await exchange.DelayAsync(TransferTiming.OutageTimeout * 0.4);
            await exchange.SendBlobHeadAsync(_blob);
            await exchange.SendAsync(_blob.Bytes);
        }));
        await scenario.StartAsync();
        scenario.Know(upstream);
        (await scenario.Agent.Services.GetRequiredService<RegistryHealth>()
            .IsUpAsync($"{upstream.Address}", null, TestContext.Current.CancellationToken)).ShouldBeFalse();

        ShouldBeWhole(await scenario.FetchAsync(PathAt($"{upstream.Address}")));
    });

    [Fact]
    public Task While_upstream_is_known_to_be_down_the_only_holder_is_asked_again_although_it_seems_gone() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var requests = 0;
        await using var upstream = new FakePeer(exchange => exchange.SendEmptyAsync(503));
        scenario.Add(FakePeer.Holding(_blob, async exchange =>
        {
            switch (Interlocked.Increment(ref requests))
            {
                case 1:
                    await exchange.SendBlobShortAsync(_blob, 1_000_000);
                    break;
                case 2:
                    await exchange.SendBlobHeadAsync(_blob);
                    await exchange.HangAsync();
                    break;
                default:
                    await exchange.SendBlobAsync(_blob);
                    break;
            }
        }));
        await scenario.StartAsync();
        scenario.Know(upstream);
        (await scenario.Agent.Services.GetRequiredService<RegistryHealth>()
            .IsUpAsync($"{upstream.Address}", null, TestContext.Current.CancellationToken)).ShouldBeFalse();

        ShouldBeWhole(await scenario.FetchAsync(PathAt($"{upstream.Address}")));
    });

    [Fact]
    public Task A_holder_that_lost_the_end_of_a_blob_is_not_believed() => FaultScenario.RunAsync(nodes, async scenario =>
    {
        var lost = scenario.Add(FakePeer.Holding(_blob, async exchange =>
        {
            await exchange.SendHeadAsync(200, ("Content-Length", $"{_blob.Length / 2}"));
            await exchange.SendAsync(_blob.Bytes.AsMemory(0, _blob.Length / 2));
        }));
        scenario.Add(FakePeer.HoldingOnce(() => lost.Gets.Count > 0, _blob));
        await scenario.StartAsync();
        using var ingest = scenario.Ingest(_blob);

        var answer = await scenario.FetchAsync(_blob);
        ingest.Abort();

        ShouldBeWhole(answer);
    });

    private string PathAt(string registry) => $"/v2/team/app/blobs/{_blob.Digest}?ns={registry}";

    private void ShouldBeWhole(RawResponse answer)
    {
        answer.Status.ShouldBe(200);
        answer.EndedShort.ShouldBeFalse();
        answer.Body.ToArray().AsSpan().SequenceEqual(_blob.Bytes).ShouldBeTrue();
    }

    private async Task SendSlowlyAsync(FakeExchange exchange, int bytesPerSecond)
    {
        const int steps = 20;
        var slice = exchange.Request.SliceOf(_blob.Length);
        await exchange.SendBlobHeadAsync(_blob);
        for (var offset = slice.Offset; offset < slice.End; offset += bytesPerSecond / steps)
        {
            await exchange.SendAsync(_blob.Bytes.AsMemory((int)offset, (int)Math.Min(bytesPerSecond / steps, slice.End - offset)));
            await exchange.DelayAsync(TimeSpan.FromSeconds(1) / steps);
        }
    }
}
