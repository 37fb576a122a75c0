using Peili.LocalCluster.Agents;

namespace Peili.Pulls.Tests;

/// <summary>An agent gets no CPU for some seconds in the middle of a layer.</summary>
public sealed class StarvedAgentTests(Cluster2_1 nodes) : ClusterTest(nodes), IClassFixture<Cluster2_1>
{
    /// <summary>More than the agent bears on the busiest machine.</summary>
    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(14);

    [Fact]
    public async Task The_pull_goes_on_from_the_registry_and_the_agent_returns_to_the_hosts_files()
    {
        await PrepareAsync();
        var (holder, puller) = (Nodes.First, Nodes.Second);
        var image = await OneLayerAsync(100_000_000);
        await PullAndAnnounceAsync(holder, image);
        await holder.Machine.LimitSendingAsync(100_000_000, Cancelled);
        var pull = PullAsync(puller, image.ByTag);
        await EventuallyAsync(async () => await MirroredCluster.ReadTotalAsync(puller, "peerBytes", Cancelled) > 1_000_000);

        puller.Agent.Pause();
        await Task.Delay(s_stall, Cancelled);
        puller.Agent.Resume();

        await pull;
        await ShouldHoldAsync(puller, image.Image);
        var status = (await AgentCommand.RunAsync(puller, ["status"], Cancelled)).Output;
        status.ShouldContain("Raise the CPU limit");
        puller.Agent.Log.ShouldContain("(AgentStarved)", customMessage: puller.Agent.Log);
        puller.Agent.Log.ShouldContain("Removed the registry port from");
        puller.Agent.Log.ShouldNotContain("does not respond");
        var hosts = Path.Combine(puller.Containerd.HostsDirectory, "_default", "hosts.toml");
        await EventuallyAsync(async () =>
            (await File.ReadAllTextAsync(hosts, Cancelled)).Contains($"{AgentProcess.RegistryEndpoint}", StringComparison.Ordinal));
    }
}
