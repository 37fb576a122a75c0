using Peili.LocalCluster.Agents;

namespace Peili.Pulls.Tests;

/// <summary>The pull of <c>check --probe</c> names a registry that does not exist.</summary>
public sealed class CheckProbeTests(SingleNode2_1 nodes) : ClusterTest(nodes), IClassFixture<SingleNode2_1>
{
    [Fact]
    public async Task The_agent_reports_no_outage_for_it()
    {
        await PrepareAsync();
        var node = Nodes.First;
        var containerd = node.Containerd;
        string[] configure = ["configure", "--hosts-dir", containerd.HostsDirectory, "--state-path", node.Agent.StatePath];
        (await AgentCommand.RunAsync(node, configure, Cancelled)).Status.ShouldBe(0);
        string[] arguments =
        [
            "check", "--probe", "--flavor", "kubeadm", "--containerd-socket", containerd.SocketPath,
            "--containerd-config", containerd.ConfigurationFile, "--hosts-dir", containerd.HostsDirectory,
        ];

        var check = await AgentCommand.RunAsync(node, arguments, Cancelled);

        check.Status.ShouldBe(0, check.Output + check.Error);

        // The check ends as soon as its pull has reached the agent. This one waits for the agent's response too.
        var name = $"peili-probe.invalid/peili-probe/{Guid.NewGuid():N}:probe";
        (await containerd.PullAsync(name, Patience, Cancelled)).Succeeded.ShouldBeFalse();
        var status = await MirroredCluster.ReadStatusAsync(node, Cancelled);
        status.GetProperty("upstreams").ToString().ShouldNotContain("peili-probe");
    }
}
