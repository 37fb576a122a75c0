using System.Net;
using Microsoft.AspNetCore.Connections;
using Peili.NodeAgent.Mirror.Peers.Security;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Membership;

/// <summary>Who keeps a place among the unfinished handshakes, and who loses it.</summary>
public sealed class HandshakesTests
{
    private readonly Handshakes _handshakes = new();

    [Fact]
    public async Task Whoever_has_most_loses_the_oldest()
    {
        var crowd = Enumerable.Range(0, Handshakes.Most - 1).Select(_ => From("10.0.0.1")).ToArray();
        var first = From("10.0.0.2");
        var second = From("10.0.0.3");
        foreach (var connection in (ConnectionContext[])[first, .. crowd, second])
        {
            _handshakes.TryBegin(connection).ShouldBeTrue();
        }

        _handshakes.TryBegin(From("10.0.0.1")).ShouldBeTrue();

        await Eventually.IsTrueAsync(() => IsEnded(crowd[0]) && IsEnded(crowd[1]), "one for each that was too many");
        IsEnded(crowd[2]).ShouldBeFalse();
        IsEnded(first).ShouldBeFalse();
        IsEnded(second).ShouldBeFalse();
    }

    [Fact]
    public void Where_nobody_has_many_the_latest_waits_and_a_finished_one_makes_room()
    {
        var many = Enumerable.Range(0, Handshakes.Most).Select(at => From($"10.0.{at / 8}.1")).ToArray();
        many.ShouldAllBe(connection => _handshakes.TryBegin(connection));
        var latest = From("10.1.0.1");

        _handshakes.TryBegin(latest).ShouldBeFalse();
        _handshakes.End(many[7]);

        _handshakes.TryBegin(latest).ShouldBeTrue();
    }

    /// <summary>Without it a scan from many addresses, each with few connections, kept every restarted agent out.</summary>
    [Fact]
    public async Task A_known_member_gets_a_place_as_long_as_a_stranger_has_one()
    {
        var handshakes = new Handshakes(address => address.GetAddressBytes()[0] == 192);
        var known = From("192.168.0.1");
        ConnectionContext[] many = [known, .. Enumerable.Range(0, Handshakes.Most - 1).Select(at => From($"10.0.{at / 8}.1"))];
        many.ShouldAllBe(connection => handshakes.TryBegin(connection));

        handshakes.TryBegin(From("10.1.0.1")).ShouldBeFalse();
        handshakes.TryBegin(From("192.168.0.2")).ShouldBeTrue();

        await Eventually.IsTrueAsync(() => IsEnded(many[1]), "the oldest stranger makes room");
        IsEnded(known).ShouldBeFalse();
    }

    private static bool IsEnded(ConnectionContext connection) => connection.ConnectionClosed.IsCancellationRequested;

    private static DefaultConnectionContext From(string address) => new() { RemoteEndPoint = new IPEndPoint(IPAddress.Parse(address), 40_000) };
}
