using System.Net;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Transfers;

public sealed class LinkCountersTests : IDisposable
{
    private readonly TestDirectory _root = new();

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData("eth0", "", 700)] // a node in a container
    [InlineData("wg0", "eth0", 700)] // the registry's bytes pass beside the VPN
    [InlineData("bond0", "eth0 eth1 eth2", 1000)]
    [InlineData("dummy0", "eth0 eth1", 700)]
    [InlineData("gone0", "", 0)]
    [InlineData("eth1", "eth0 eth1 eth2", 300)] // the other ports lead to other networks
    [InlineData("br0", "eth0 eth1 eth2", 300)]
    public void The_link_is_the_interface_with_the_address_and_the_devices_below_it(string withAddress, string devices, long expected)
    {
        string[] stacks = ["bond0/lower_eth0", "bond0/lower_eth1", "br0/lower_veth4f2a", "br0/lower_vlan7", "vlan7/lower_eth1"];
        foreach (var stack in stacks)
        {
            Directory.CreateDirectory(_root.PathOf($"sys/class/net/{stack}"));
        }

        foreach (var device in devices.Split(' ', StringSplitOptions.RemoveEmptyEntries))
        {
            Directory.CreateDirectory(_root.PathOf($"sys/class/net/{device}/device"));
        }

        var growth = new Dictionary<string, long>
        {
            ["lo"] = 90_000,
            ["veth4f2a"] = 50_000,
            ["eth0"] = 700,
            ["eth1"] = 300,
            ["eth2"] = 8000,
            ["bond0"] = 1000,
            ["br0"] = 100,
            ["wg0"] = 200,
            ["dummy0"] = 0,
        };
        WriteCounters(growth.Keys.ToDictionary(name => name, _ => 123_456_789_012));
        var count = CreateCounters(withAddress).BeginCount(IPAddress.None);

        WriteCounters(growth.ToDictionary(entry => entry.Key, entry => 123_456_789_012 + entry.Value));

        count().ShouldBe(expected);
    }

    [Fact]
    public void Counters_that_are_hidden_new_or_reset_count_nothing()
    {
        var counters = CreateCounters("eth0");
        var sinceHidden = counters.BeginCount(IPAddress.None);
        sinceHidden().ShouldBe(0);

        WriteCounters(new() { ["eth0"] = 5000 });
        sinceHidden().ShouldBe(0);

        var sinceBeforeReset = counters.BeginCount(IPAddress.None);
        WriteCounters(new() { ["eth0"] = 10 });
        sinceBeforeReset().ShouldBe(0);
    }

    private LinkCounters CreateCounters(string withAddress) => new(_root.PathOf(""), _ => [withAddress]);

    /// <summary>As the kernel's dev_seq_printf_stats does.</summary>
    private void WriteCounters(Dictionary<string, long> received)
    {
        string[] headings =
        [
            "Inter-|   Receive                                                |  Transmit",
            " face |bytes    packets errs drop fifo frame compressed multicast|bytes    packets errs drop fifo colls carrier compressed",
        ];
        var lines = received.Select(entry => $"{entry.Key,6}: {entry.Value,7}      12    0    0    0     0          0         0  9999999");
        Directory.CreateDirectory(_root.PathOf("proc/self/net"));
        File.WriteAllLines(_root.PathOf("proc/self/net/dev"), [.. headings, .. lines]);
    }
}
