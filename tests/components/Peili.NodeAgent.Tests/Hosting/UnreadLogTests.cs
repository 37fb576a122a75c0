using Peili.LocalCluster.Network;
using Peili.NodeAgent.Tests.Support;
using Peili.TestSupport.Files;

namespace Peili.NodeAgent.Tests.Hosting;

[Tier(Tier.E2E)]
public sealed class UnreadLogTests(Nodes nodes)
{
    /// <summary>More than fit into the pipe and the logger's queue of 2,500.</summary>
    private const int Lines = 3500;

    [Fact]
    public async Task Requests_are_answered_while_nobody_reads_the_log()
    {
        using var files = new TestDirectory();
        var containerd = await nodes.HoldingAsync();
        var peer = FreePort.Find();
        await using var agent = AgentExecutable.Start(
            [
                "serve", "--insecure", "--containerd-socket", containerd.Socket, "--state-path", files.PathOf("state"),
                "--registry-address", "127.0.0.1:0", "--peer-address", $"{peer}", "--ops-address", $"{FreePort.Find()}",
                "--log-level", "debug",
            ],
            readsLog: false);
        using var bound = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        (await agent.Output.ReadLineAsync(bound.Token)).ShouldBe("ready");

        // Each miss is one line.
        for (var line = 0; line < Lines; line++)
        {
            (await RawClient.GetAsync(peer, "/v2/team/absent/manifests/1?ns=registry.test")).Status.ShouldBe(404);
        }

        (await RawClient.GetAsync(peer, $"/v2/team/app/blobs/{nodes.Layer}?ns=registry.test")).Status.ShouldBe(200);
    }
}
