using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;

namespace Peili.Pulls.Tests;

/// <summary>A containerd whose config_path is a list that its transfer service ignores, as by default from 2.2 on.</summary>
public sealed class ConfigPathLinkTests(ConfigPathLinkTests.ListNode nodes) : ClusterTest(nodes),
    IClassFixture<ConfigPathLinkTests.ListNode>
{
    private ClusterNode Node => Nodes.First;

    private string Hosts => Node.Containerd.HostsDirectory;

    [Fact]
    public async Task A_link_makes_the_list_work_unless_it_would_activate_the_files_of_others()
    {
        await PrepareAsync();
        var daemon = Node.Containerd.Process.Id;
        var foreign = Directory.GetDirectories(Hosts, "upstream*").Single();
        await WaitForFindingAsync("Error", $"containerd would begin to use {foreign}/hosts.toml");
        (await ReachesAgentAsync()).ShouldBeFalse();

        Directory.Delete(foreign, recursive: true);
        await WaitForFindingAsync("Information", $"which is a link to {Hosts}");
        (await ReachesAgentAsync()).ShouldBeTrue();

        await Node.Agent.StopAsync(Cancelled);
        await Node.Agent.StartAsync(Nodes.OptionsOf("--inspect"), Cancelled);
        Directory.Exists($"{Hosts}:").ShouldBeFalse();
        Directory.GetFileSystemEntries(Hosts).ShouldBeEmpty();
        Node.Containerd.Process.Id.ShouldBe(daemon);
    }

    [Fact]
    public async Task The_probe_overrules_a_link_that_containerd_does_not_follow()
    {
        await PrepareAsync();
        await using var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 1, Node = ListNode.Options }, Cancelled);
        var node = cluster.Nodes[0];
        Directory.Delete(Directory.GetDirectories(node.Containerd.HostsDirectory).Single(), recursive: true);

        // The files claim another list than the one that containerd runs with.
        var claimed = Path.Combine(node.Directory, "claimed.toml");
        var text = await File.ReadAllTextAsync(node.Containerd.ConfigurationFile, Cancelled);
        await File.WriteAllTextAsync(claimed, text.Replace("/etc/docker/", "/etc/other/", StringComparison.Ordinal), Cancelled);
        await node.Agent.StartAsync(new AgentOptions { ExtraArguments = ["--containerd-config", claimed] }, Cancelled);

        await WaitForFindingAsync(node, "Error", "a test pull did not follow it");
    }

    private Task WaitForFindingAsync(string severity, string text) => WaitForFindingAsync(Node, severity, text);

    private Task WaitForFindingAsync(ClusterNode node, string severity, string text)
    {
        var seen = "";
        return EventuallyAsync(
            async () =>
            {
                using var client = node.Machine.CreateHttpClient();
                using var response = await client.GetAsync(new Uri($"http://{AgentProcess.OperationsEndpoint}/check"), Cancelled);
                seen = await response.Content.ReadAsStringAsync(Cancelled);
                return response.IsSuccessStatusCode && JsonNode.Parse(seen)!["findings"]!.AsArray().Any(finding =>
                    (string?)finding!["reason"] == "ConfigPathList" && (string?)finding["severity"] == severity
                    && ((string)finding["message"]!).Contains(text, StringComparison.Ordinal));
            },
            () => seen);
    }

    private async Task<bool> ReachesAgentAsync()
    {
        var id = Guid.NewGuid().ToString("N");
        await Node.Containerd.PullAsync($"peili-probe.invalid/peili-probe/{id}:v1", Patience, Cancelled);
        return (await Node.Agent.ReadAsync($"/probe?id={id}", Cancelled)).GetProperty("reached").GetBoolean();
    }

    public sealed class ListNode() : MirroredCluster(new ClusterOptions { Nodes = 1, Node = Options })
    {
        public static NodeOptions Options { get; } =
            new() { Containerd = ContainerdRelease.V2_1, Settings = new ContainerdSettings { ConfigPathIsList = true } };
    }
}
