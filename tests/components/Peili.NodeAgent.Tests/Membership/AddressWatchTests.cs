using System.Net;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Tests.Membership;

public sealed class AddressWatchTests
{
    /// <summary>The node has each of <paramref name="had"/> in turn; 127.0.0.1 stands for no address.</summary>
    [Theory]
    [InlineData(null, "10.0.0.1 10.0.0.2", "10.0.0.1 10.0.0.2")]
    [InlineData(null, "127.0.0.1 10.0.0.1 127.0.0.1", "127.0.0.1 10.0.0.1 10.0.0.1")]
    [InlineData("10.0.0.1", "10.0.0.1 10.0.0.2 10.0.0.1", "10.0.0.1 10.0.0.2 10.0.0.1")]
    [InlineData("10.0.0.1", "127.0.0.1 10.0.0.1 127.0.0.1", "10.0.0.1 10.0.0.1 10.0.0.1")]
    [InlineData("203.0.113.1", "10.0.0.1 10.0.0.2", "203.0.113.1 203.0.113.1")]
    public void Advertised_address_follows_the_node_unless_it_is_behind_a_nat(string? configured, string had, string expected)
    {
        var own = IPAddress.None;
        var watch = new AddressWatch(configured is null ? null : IPAddress.Parse(configured), address => address.Equals(own), _ => own);
        var advertised = new List<IPAddress>();

        foreach (var address in had.Split(' '))
        {
            own = IPAddress.Parse(address);
            advertised.Add(watch.Refresh());
        }

        string.Join(' ', advertised).ShouldBe(expected);
    }

    [Fact]
    public void A_told_address_behind_a_nat_replaces_one_that_the_node_had()
    {
        var own = IPAddress.Parse("10.0.0.1");
        var told = IPAddress.Parse("203.0.113.1");
        var watch = new AddressWatch(own, own.Equals, _ => own);
        watch.Refresh().ShouldBe(own);

        watch.Configure(told);

        watch.Refresh().ShouldBe(told);
    }
}
