using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Processes;
using Peili.Pulls.Tests.Outages.Registries;

namespace Peili.Pulls.Tests.Outages;

public sealed class LocalShortageTests(OutageCluster nodes) : OutageTest(nodes)
{
    [Fact]
    public async Task A_refusal_stands_while_the_agent_has_one_descriptor_left()
    {
        await Nodes.PrepareAsync();
        var node = Nodes.WithAgent(ContainerdRelease.V2_1);
        var registry = Nodes.Internet.Add(Behavior.DockerHub);
        var image = await Nodes.PushHeldAsync(registry, $"{FakeRegistry.PrivatePrefix}app", node);
        await ShouldPullAsync(node, registry, image, FakeRegistry.Owner);

        // A new agent has no connection to reuse.
        await Nodes.RestartAsync();
        var process = node.Agent.Process.Id;
        var firstFree = Enumerable.Range(0, int.MaxValue).First(number => !Path.Exists($"/proc/{process}/fd/{number}"));
        Command.Run("prlimit", ["--pid", $"{process}", $"--nofile={firstFree + 1}:"]).OutputOrThrow("limit the agent");
        try
        {
            var pull = await node.Containerd.PullAsync(image.ByTag, TimeSpan.FromSeconds(10), Cancelled);

            pull.Succeeded.ShouldBeFalse(OutageCluster.Describe(node, registry));
        }
        finally
        {
            await node.Agent.KillAsync();
            await Nodes.RestartAsync();
        }
    }
}
