using System.Net;
using Peili.AgentApi.Arguments;
using Peili.LocalCluster.Network;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport;
using Peili.TestSupport.Agent;
using Peili.TestSupport.Containerd;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

/// <summary>Agents that have the mirror and its status, and no feature.</summary>
public sealed class CoreTests(Nodes nodes)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Agents_without_features_serve_a_pull_in_an_outage()
    {
        using var files = new TestDirectory();
        await using var containerd = await ContainerdProcess.StartAsync();
        var hosts = Directory.CreateDirectory(files.PathOf("certs.d/registry.test")).Parent!.FullName;
        files.Write("certs.d/registry.test/hosts.toml", $"server = \"http://{FreePort.Find()}\"\n[host]\n");
        string[] pull = ["content", "fetch", "--all-platforms", "--hosts-dir", hosts, nodes.Image.Name];
        var withoutAgent = await Record.ExceptionAsync(() => containerd.CtrAsync(pull));
        withoutAgent.ShouldNotBeNull().Message.ShouldContain("connection refused");

        var holderOptions = OptionsOf("holder", await nodes.HoldingAsync());
        var pullerOptions = OptionsOf("puller", containerd) with
        {
            HostsDirectory = hosts,
            Seeds = [new HostAndPort("127.0.0.1", holderOptions.PeerAddress.Port)],
        };
        await using var holder = await TestAgent.StartWithoutFeaturesAsync(holderOptions);
        await using var puller = await TestAgent.StartWithoutFeaturesAsync(pullerOptions);
        await Eventually.IsTrueAsync(async () => (await puller.ReadStatusAsync()).NotReady is null, "the hosts file is written");
        foreach (var reference in nodes.Image.Blobs.Keys.Select(digest => $"{digest}").Append(nodes.Image.Name))
        {
            await puller.WaitForHolderAsync(reference);
        }

        await containerd.CtrAsync(pull);

        var stored = await containerd.CtrAsync("content", "ls", "--quiet");
        stored.Split('\n', StringSplitOptions.RemoveEmptyEntries)
            .ShouldBe(nodes.Image.Blobs.Keys.Select(digest => $"{digest}"), ignoreOrder: true);
        using var page = await puller.Client.GetAsync(new Uri($"http://{puller.Operations}/"), Cancellation);
        page.StatusCode.ShouldBe(HttpStatusCode.NotFound, "the page is a feature");
    }

    private static AgentOptions OptionsOf(string name, ContainerdProcess containerd) => TestOptions.Default with
    {
        NodeName = name,
        ContainerdSocket = containerd.Socket,
        RegistryAddress = FreePort.Find(),
        PeerAddress = FreePort.Find(),
        ResolveTags = TagResolution.WhenUpstreamDown,
    };
}
