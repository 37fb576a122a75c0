using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Peili.Containerd.Hosts;
using Peili.LocalCluster.Network;
using Peili.LocalCluster.Processes;
using Peili.NodeAgent.Tests.Support;

namespace Peili.NodeAgent.Tests.Clients;

/// <summary>A platform's entry has no secret, so the agent recognizes containerd by the cgroup of its sockets.</summary>
public sealed class ContainerdCgroupTests(Nodes nodes)
{
    private const string Image = "registry.test/team/app:1";
    private const string AsContainerd = "User-Agent: containerd/v2.1.0";

    private string Layer => $"/v2/registry.test/team/app/blobs/{nodes.Layer}";

    private string MirroredLayer => $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("1.6")]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public async Task Containerd_and_clients_with_the_password_pull_and_other_processes_are_refused_and_counted(string release)
    {
        await using var node = await PlatformNode.StartAsync(nodes, release);
        var password = Convert.ToBase64String(Encoding.ASCII.GetBytes($"node:{RegistrySecretFile.ReadOrCreate(node.Agent.StatePath)}"));

        await node.DownloadAsync(Image);
        await node.WaitForCgroupAsync();

        node.Status.RefusedRequests.ShouldBe(0);
        (await StatusOfAsync(node, Layer)).ShouldBe(401);
        (await StatusOfAsync(node, MirroredLayer, AsContainerd)).ShouldBe(404);
        (await StatusOfAsync(node, Layer, $"Authorization: Basic {password}")).ShouldBe(200);
        node.Status.RefusedRequests.ShouldBe(2);
        node.Status.RegistryAuth.ShouldBe("none");
    }

    [Theory]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public async Task A_restarted_containerd_pulls_from_its_new_cgroup_and_other_processes_stay_refused(string release)
    {
        await using var node = await PlatformNode.StartAsync(nodes, release);
        await node.WaitForCgroupAsync();

        await node.Containerd.KillAsync();
        (await StatusOfAsync(node, Layer)).ShouldBe(401);
        await node.Containerd.RunAsync();
        await node.WaitForCriAsync();
        await node.DownloadAsync(Image);

        node.Status.RefusedRequests.ShouldBe(1);
        await node.WaitForCgroupAsync();
        (await StatusOfAsync(node, Layer)).ShouldBe(401);
    }

    [Theory]
    [InlineData("1.7")]
    [InlineData("2.1")]
    public async Task Other_processes_are_refused_although_all_further_registries_have_another_server(string release)
    {
        await using var node = await PlatformNode.StartAsync(nodes, release, otherServer: FreePort.Find());

        await node.WaitForCgroupAsync();

        (await StatusOfAsync(node, Layer)).ShouldBe(401);
        await node.DownloadAsync(Image);
    }

    /// <summary>With cgroup v1, too, containerd's sockets have the ID of all others.</summary>
    [Fact]
    public async Task Containerd_that_moves_into_the_agents_cgroup_pulls_and_the_status_shows_that_nothing_is_checked()
    {
        await using var node = await PlatformNode.StartAsync(nodes);
        await node.WaitForCgroupAsync();

        var process = node.Containerd.ProcessId.ToString(CultureInfo.InvariantCulture);
        await File.WriteAllTextAsync($"{UnifiedCgroups.OwnGroup()}/cgroup.procs", process, Cancellation);
        await node.DownloadAsync(Image);

        node.Status.RefusedRequests.ShouldBe(0);
        await node.WaitForCgroupAsync(isChecked: false);
    }

    [Fact]
    public async Task Refused_clients_cause_no_further_test_pulls()
    {
        await using var node = await PlatformNode.StartAsync(nodes);
        await node.WaitForCgroupAsync();

        var statuses = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => StatusOfAsync(node, Layer)));

        statuses.ShouldAllBe(status => status == 401);
        var log = await File.ReadAllLinesAsync(node.Containerd.LogFile, Cancellation);
        var digests = log.Select(line => line.Split("peili-probe/cgroup@sha256:")).Where(parts => parts.Length > 1);
        digests.Select(parts => parts[1][..64]).Distinct(StringComparer.Ordinal).ShouldHaveSingleItem();
    }

    [Fact]
    public async Task A_request_that_imitates_the_test_pull_does_not_make_its_client_containerd()
    {
        await using var node = await PlatformNode.StartAsync(nodes);
        await node.WaitForCgroupAsync();

        (await StatusOfAsync(node, $"/v2/peili-probe/cgroup/manifests/{nodes.Layer}", AsContainerd)).ShouldBe(404);

        (await StatusOfAsync(node, Layer)).ShouldBe(401);
    }

    [Theory]
    [InlineData("mapped")]
    [InlineData("other address")]
    [InlineData("bound to a device")]
    [InlineData("half closed")]
    public async Task An_unusual_socket_is_refused_too(string kind)
    {
        const int SolSocket = 1;
        const int BindToDevice = 25;
        Assert.SkipWhen(kind == "mapped" && !Socket.OSSupportsIPv6, "this machine has no IPv6");
        await using var node = await PlatformNode.StartAsync(nodes);
        await node.WaitForCgroupAsync();
        using var socket = kind == "mapped"
            ? new Socket(SocketType.Stream, ProtocolType.Tcp)
            : new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        if (kind == "other address")
        {
            socket.Bind(IPEndPoint.Parse("127.0.0.2:0"));
        }

        if (kind == "bound to a device")
        {
            socket.SetRawSocketOption(SolSocket, BindToDevice, "lo"u8);
        }

        await socket.ConnectAsync(node.Agent.Registry, Cancellation);
        await using var stream = new NetworkStream(socket);
        await stream.WriteAsync(Encoding.ASCII.GetBytes($"GET {Layer} HTTP/1.1\r\nHost: a\r\n\r\n"), Cancellation);
        if (kind == "half closed")
        {
            socket.Shutdown(SocketShutdown.Send);
        }

        var reply = new byte["HTTP/1.1 401".Length];
        var failure = await Record.ExceptionAsync(async () => await stream.ReadExactlyAsync(reply, Cancellation));

        // Kestrel may close a half-closed connection without a response.
        if (kind != "half closed" || failure is null)
        {
            Encoding.ASCII.GetString(reply).ShouldBe("HTTP/1.1 401");
        }
    }

    /// <summary>nerdctl would answer a challenge with the password of the registry to which it logs in.</summary>
    [Fact]
    public async Task A_login_to_another_registry_gets_no_challenge()
    {
        await using var node = await PlatformNode.StartAsync(nodes);
        await node.WaitForCgroupAsync();

        (await StatusOfAsync(node, "/v2/", "User-Agent: Go-http-client/1.1")).ShouldBe(404);
        (await StatusOfAsync(node, "/v2/", "User-Agent: skopeo/1.9.3")).ShouldBe(401);
    }

    private static async Task<int> StatusOfAsync(PlatformNode node, string target, params string[] headers) =>
        (await RawClient.GetAsync(node.Agent.Registry, target, headers)).Status;
}
