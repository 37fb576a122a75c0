using Microsoft.Extensions.Time.Testing;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Tests.Pulls;

/// <summary>The nodes of a zone take turns at fetching a layer from another zone, and the others get it from them.</summary>
public sealed class ZoneLinkTests
{
    private static readonly TimeSpan s_upstreamTime = TimeSpan.FromMilliseconds(70);

    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(100)]
    public void A_slow_link_costs_a_zone_of_any_size_less_than_the_fixed_delay(int nodes)
    {
        var (zone, start) = (CreateZone(nodes), _time.GetTimestamp());

        var layers = Enumerable.Range(0, 100).TakeWhile(layer => !Cross(zone, layer, TimeSpan.FromMilliseconds(250))).Count() + 1;

        (_time.GetElapsedTime(start) - (layers * s_upstreamTime)).ShouldBeLessThan(TransferTiming.MaxDelay / 2);
        zone.ShouldAllBe(node => node.IsSlow);
    }

    [Fact]
    public void A_fast_link_with_pauses_stays_in_use()
    {
        var zone = CreateZone(3);

        var slow = Enumerable.Range(1, 1000).Count(layer => Cross(zone, layer, TimeSpan.FromMilliseconds(layer % 100 == 0 ? 400 : 30)));

        slow.ShouldBe(0);
    }

    [Fact]
    public void A_slow_link_is_tried_again_after_one_attempt_whatever_nodes_tell_each_other()
    {
        var zone = CreateZone(2);
        zone[0].Adopt(TimeSpan.FromDays(1));
        for (var second = 0; second < TransferTiming.Attempt.TotalSeconds; second++)
        {
            zone[1].Adopt(zone[0].Delay);
            zone[0].Adopt(zone[1].Delay);
            zone.ShouldAllBe(node => node.IsSlow);
            _time.Advance(TimeSpan.FromSeconds(1.001));
        }

        Cross(zone, 0, TimeSpan.FromMilliseconds(5)).ShouldBeFalse();
    }

    private ZoneLink[] CreateZone(int nodes) => [.. Enumerable.Range(0, nodes).Select(_ => new ZoneLink(_time))];

    /// <summary>Returns true if the link counts as slow afterwards.</summary>
    private bool Cross(ZoneLink[] zone, int layer, TimeSpan duration)
    {
        var (gateway, since) = (zone[layer % zone.Length], _time.GetTimestamp());
        _time.Advance(duration);
        gateway.Add(since, s_upstreamTime);
        Array.ForEach(zone, node => node.Adopt(gateway.Delay));
        return gateway.IsSlow;
    }
}
