using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Peili.AgentApi;
using Peili.Containerd.Cri;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Status.Control;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Containerd;

namespace Peili.NodeAgent.Tests.Clients;

/// <summary>A Talos node whose containerd has a cgroup of its own, and a peer with images. The test is a local process.</summary>
internal sealed class PlatformNode(ContainerdProcess containerd, TestAgent peer, TestAgent agent) : IAsyncDisposable
{
    public ContainerdProcess Containerd => containerd;

    public TestAgent Agent => agent;

    public StatusReply Status => agent.Services.GetRequiredService<NodeStatus>().Read(new StatusRequest());

    /// <param name="nodes">The source of the peer's images.</param>
    /// <param name="release">The release of containerd.</param>
    /// <param name="otherServer">The platform's server for all other registries, which the agent then does not mirror.</param>
    public static async Task<PlatformNode> StartAsync(Nodes nodes, string release = "2.1", IPEndPoint? otherServer = null)
    {
        var containerd = await ContainerdProcess.StartInOwnCgroupAsync(release);
        var address = FreePort.Find();
        NameAgent(containerd.HostsDirectory, address);
        if (otherServer is not null)
        {
            var folder = Directory.CreateDirectory(Path.Combine(containerd.HostsDirectory, "_default")).FullName;
            await File.WriteAllTextAsync(Path.Combine(folder, "hosts.toml"), $"server = 'http://{otherServer}'\n");
        }

        var peer = await TestAgent.StartAsync(await nodes.HoldingAsync(), []);
        var agent = await TestAgent.StartAsync(containerd, [peer.Peer], options => options with
        {
            Flavor = "talos",
            HostsDirectory = containerd.HostsDirectory,
            Registries = otherServer is null ? options.Registries : ["registry.test"],
            RegistryAddress = address,
            RegistryAuthentication = RegistryAuthentication.Header,
        });
        var node = new PlatformNode(containerd, peer, agent);
        await node.WaitForCriAsync();
        return node;
    }

    /// <summary>Writes the platform's file for registry.test, and returns its folder. The agent is its only host.</summary>
    public static string NameAgent(string hostsDirectory, IPEndPoint agent)
    {
        var folder = Directory.CreateDirectory(Path.Combine(hostsDirectory, "registry.test")).FullName;
        var written = Path.Combine(hostsDirectory, "new");
        File.WriteAllText(written, $"server = 'http://{agent}'\n[host.'http://{agent}']\ncapabilities = ['pull', 'resolve']\n");
        File.Move(written, Path.Combine(folder, "hosts.toml"), overwrite: true);
        return folder;
    }

    /// <summary>The layers of test images are noise, so a pull that has downloaded everything fails to extract them.</summary>
    public async Task DownloadAsync(string image)
    {
        using var cri = new CriClient(containerd.Socket);
        var status = await TestPull.RunAsync(cri, image, PullCredentials.None, TestContext.Current.CancellationToken);
        status.Detail.ShouldContain("failed to extract layer");
    }

    public Task WaitForCriAsync() => Eventually.NoLongerThrowsAsync<Grpc.Core.RpcException>(async () =>
    {
        using var cri = new CriClient(containerd.Socket);
        await cri.GetSettingsAsync(TestContext.Current.CancellationToken);
    });

    /// <summary>A request that comes before the end of a slow test pull is served, so tests of refusals wait for it.</summary>
    public Task WaitForCgroupAsync(bool isChecked = true) => Eventually.IsTrueAsync(
        async () =>
        {
            await RawClient.GetAsync(agent.Registry, "/v2/");
            return Status is { HasChecksCgroup: true } status && status.ChecksCgroup == isChecked;
        },
        "the agent has containerd's cgroup");

    public async ValueTask DisposeAsync()
    {
        await agent.DisposeAsync();
        await peer.DisposeAsync();
        await containerd.DisposeAsync();
    }
}
