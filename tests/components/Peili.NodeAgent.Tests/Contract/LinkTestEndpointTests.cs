using System.Buffers.Binary;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Contract;

/// <summary>Link tests on a real listener.</summary>
public sealed class LinkTestEndpointTests(Nodes nodes)
{
    private const int Length = LinkTestEndpoint.MaxLength;
    private const long LinkBytes = 3 * Length;

    private readonly FakeTimeProvider _time = new();

    /// <summary>A sender opens its connection with one byte, so that the handshake is no part of its test.</summary>
    [Fact]
    public async Task Tests_keep_their_connection()
    {
        await using var agent = await StartAgentAsync();
        using var client = await RawClient.ConnectAsync(agent.Peer);
        foreach (var length in new[] { 1, Length, 1 })
        {
            await client.SendAsync("POST", LinkTestEndpoint.Path, $"Content-Length: {length}");
            await FinishAsync(client, length);
        }
    }

    [Fact]
    public async Task Overlapping_tests_are_one_measurement_which_soon_expires()
    {
        await using var agent = await StartAgentAsync();
        using var first = await RawClient.ConnectAsync(agent.Peer);
        using var second = await RawClient.ConnectAsync(agent.Peer);
        await BeginAsync(first);
        await BeginAsync(second);
        (await ReadRateAsync(agent)).ShouldBe(0, "no time has passed");

        _time.Advance(TimeSpan.FromSeconds(1));
        await FinishAsync(first, Length);
        await FinishAsync(second, Length);
        await first.SendAsync("POST", LinkTestEndpoint.Path, "Content-Length: 1");
        await FinishAsync(first, length: 1);

        (await ReadRateAsync(agent)).ShouldBe(LinkBytes, "the node's downloads count too");
        _time.Advance(TimeSpan.FromSeconds(2));
        (await ReadRateAsync(agent)).ShouldBe(0);
    }

    [Fact]
    public async Task Counters_that_have_not_moved_give_no_result()
    {
        await using var agent = await StartAgentAsync(linkBytes: 0);
        using var client = await RawClient.ConnectAsync(agent.Peer);
        await BeginAsync(client);
        _time.Advance(TimeSpan.FromSeconds(1));
        await FinishAsync(client, Length);

        (await ReadRateAsync(agent)).ShouldBe(0);
    }

    /// <summary>Returns when the endpoint has begun to read the body.</summary>
    private static async Task BeginAsync(RawClient client)
    {
        await client.SendAsync("POST", LinkTestEndpoint.Path, $"Content-Length: {Length}", "Expect: 100-continue");
        (await client.ReadHeadAsync()).Status.ShouldBe(100);
    }

    private static async Task FinishAsync(RawClient client, int length)
    {
        await client.SendBodyAsync(new byte[length]);
        (await client.ReadHeadAsync()).Status.ShouldBe(200);
    }

    private static async Task<long> ReadRateAsync(TestAgent agent)
    {
        var uri = new Uri($"http://{agent.Peer}{LinkTestEndpoint.Path}");
        return BinaryPrimitives.ReadInt64BigEndian(await agent.Client.GetByteArrayAsync(uri, TestContext.Current.CancellationToken));
    }

    private async Task<TestAgent> StartAgentAsync(long linkBytes = LinkBytes) =>
        await TestAgent.StartInOverlayAsync(await nodes.EmptyAsync(), "tested", seeds: [], replace: services => services
            .AddSingleton<BeginLinkCount>(_ => () => linkBytes)
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<LinkTestMeter>(provider, _time))
            .AddSingleton(provider => ActivatorUtilities.CreateInstance<LinkTestEndpoint>(provider, _time)));
}
