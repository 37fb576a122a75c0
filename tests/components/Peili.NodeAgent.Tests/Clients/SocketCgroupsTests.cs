using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;
using Peili.NodeAgent.Mirror.PullApi.Clients;

namespace Peili.NodeAgent.Tests.Clients;

/// <summary>Needs a kernel with sock_diag, as the tests with containerd do.</summary>
[Tier(Tier.E2E)]
public sealed class SocketCgroupsTests
{
    [Theory]
    [InlineData("127.0.0.1", "127.0.0.1")]
    [InlineData("127.0.0.1", "::ffff:127.0.0.1")]
    [InlineData("::ffff:127.0.0.1", "127.0.0.1")]
    [InlineData("::1", "::1")]
    public void Both_ends_of_a_connection_within_a_process_have_one_cgroup(string server, string client)
    {
        Assert.SkipWhen($"{server}{client}".Contains(':', StringComparison.Ordinal) && !Socket.OSSupportsIPv6, "this machine has no IPv6");
        using var listener = SocketFor(server);
        listener.Bind(new IPEndPoint(IPAddress.Parse(server), 0));
        listener.Listen();
        using var connecting = SocketFor(client);
        connecting.Connect(IPAddress.Parse(client), ((IPEndPoint)listener.LocalEndPoint!).Port);
        using var accepted = listener.Accept();
        var connection = ConnectionOf(accepted);

        var own = SocketCgroups.OfServer(connection).ShouldNotBeNull();
        SocketCgroups.OfClient(connection).ShouldBe(own);

        connecting.Shutdown(SocketShutdown.Send);
        SocketCgroups.OfClient(connection).ShouldBe(own);

        connection.RemotePort = connection.LocalPort;
        SocketCgroups.OfClient(connection).ShouldBeNull("a listener on the client's port is not the client");
    }

    private static Socket SocketFor(string address) => address.Contains(':', StringComparison.Ordinal)
        ? new Socket(SocketType.Stream, ProtocolType.Tcp)
        : new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);

    private static ConnectionInfo ConnectionOf(Socket accepted)
    {
        var connection = new DefaultHttpContext().Connection;
        var local = (IPEndPoint)accepted.LocalEndPoint!;
        var remote = (IPEndPoint)accepted.RemoteEndPoint!;
        (connection.LocalIpAddress, connection.LocalPort) = (local.Address, local.Port);
        (connection.RemoteIpAddress, connection.RemotePort) = (remote.Address, remote.Port);
        return connection;
    }
}
