using System.Net;
using System.Net.Sockets;
using Peili.LocalCluster;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.Releases.Tests;

/// <summary>A state folder that a release's agent left: {peer} is another agent that it knew.</summary>
[Tier(Tier.E2E)]
public sealed class StateTests
{
    private const string Overlay = "overlay.json";
    private const string Secret = "registry.secret";
    private const string Peer = "{peer}";

    [Theory]
    [MemberData(nameof(Recording.Releases), MemberType = typeof(Recording))]
    public async Task An_agent_goes_on_with_the_zone_the_peers_and_the_secret_that_it_had(string release)
    {
        await using var containerd = await ContainerdProcess.StartAsync();
        await RecordIfAskedAsync(containerd, release);
        using var state = new HostFolder(RecordedRelease.PathOf(release, "state"));
        using var peer = new TcpListener(IPAddress.Loopback, 0);
        peer.Start();
        var overlay = await File.ReadAllTextAsync(state.PathOf(Overlay), TestContext.Current.CancellationToken);
        overlay.ShouldContain(Peer);
        await File.WriteAllTextAsync(
            state.PathOf(Overlay), overlay.Replace(Peer, $"{peer.LocalEndpoint}", StringComparison.Ordinal), TestContext.Current.CancellationToken);
        var secret = (await File.ReadAllTextAsync(state.PathOf(Secret), TestContext.Current.CancellationToken)).Trim();

        await using var agent = await AgentRun.StartAsync(containerd, state.Path, "--registry-auth", "header");

        (await peer.AcceptSocketAsync(TestContext.Current.CancellationToken).AsTask().WaitAsync(TimeSpan.FromSeconds(60), TestContext.Current.CancellationToken)).Dispose();
        (await agent.StatusAsync()).GetProperty("overlay").GetProperty("zone").GetString().ShouldBe("rack-7");
        using var known = await agent.LogInAsync(secret);
        using var unknown = await agent.LogInAsync(secret[1..]);
        known.StatusCode.ShouldBe(HttpStatusCode.OK);
        unknown.StatusCode.ShouldNotBe(HttpStatusCode.OK);
    }

    private static async Task RecordIfAskedAsync(ContainerdProcess containerd, string release)
    {
        if (!Recording.IsUnderWay(release))
        {
            return;
        }

        using var state = new HostFolder();
        using var other = new HostFolder();
        await using var peer = await AgentRun.StartAsync(containerd, other.Path, "--node-name", "node-2");
        await using var agent = await AgentRun.StartAsync(
            containerd, state.Path, "--node-name", "node-1", "--zone", "rack-7", "--registry-auth", "header", "--seed", $"{peer.Addresses.Peer}");
        var address = $"{peer.Addresses.Peer}";
        await Eventually.IsTrueAsync(
            () => File.Exists(state.PathOf(Overlay)) && File.ReadAllText(state.PathOf(Overlay)).Contains(address, StringComparison.Ordinal), "the peer is remembered");
        var folder = Directory.CreateDirectory(RecordedRelease.PathOf(release, "state")).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(folder, Overlay), File.ReadAllText(state.PathOf(Overlay)).Replace(address, Peer, StringComparison.Ordinal), TestContext.Current.CancellationToken);
        File.Copy(state.PathOf(Secret), Path.Combine(folder, Secret), overwrite: true);
    }
}
