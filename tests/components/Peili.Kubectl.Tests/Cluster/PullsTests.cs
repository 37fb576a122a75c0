using System.Text.Json.Nodes;
using Peili.AgentApi.Reports.Status;
using Peili.Kubectl.Tests.Support;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.Kubectl.Tests.Cluster;

/// <summary><c>kubectl peili pulls</c>, on a real API server.</summary>
[Collection(nameof(Scene))]
public sealed class PullsTests : IClassFixture<Scene>
{
    private const string Pinned = "registry.test/init@sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    private const long Mebibyte = 1024 * 1024;

    private static readonly Dictionary<string, long> s_none = [];

    private static readonly AgentStatus s_status = new(
        "1.2.3", "node-a", null, new ContainerdStatus(true, default, null, null, null, 0, 0),
        new OverlayStatus(null, "", true, null, 0, 0, 0, 0, 0, s_none, s_none, []), new TransferTotals(0, 0, 0, 0, 0, 0),
        new RelayStatus(0, 0), [], DateTimeOffset.UnixEpoch, LastMirrored: null, Upstreams: [],
        Pulls: [PullOf("docker.io/library/redis:7"), PullOf("docker.io/library/redis:6"), PullOf(Pinned)], Problems: []);

    private readonly Scene _scene;

    public PullsTests(Scene scene)
    {
        Assert.SkipWhen(ControlPlanePrograms.WhyNot is not null, ControlPlanePrograms.WhyNot ?? "");
        _scene = scene;
    }

    [Fact]
    public async Task Pulls_of_all_nodes_are_listed_and_a_silent_agent_is_named()
    {
        using var agent = new AgentStandIn(status: s_status).Forwarding(broken: "agent-b");

        var all = await Plugin.RunAsync(_scene.KubeConfig, agent.Folder, "peili", "pulls");
        var one = await Plugin.RunAsync(_scene.KubeConfig, agent.Folder, "peili", "pulls", "--node", "node-a");

        all.Output.ShouldMatch(@"node-a +docker.io/library/redis:7 +\w+ +4\.5s +30 MiB +20 MiB +10 MiB +1\.5s +0\.8s +PeerFailed: 2");
        all.Output.ShouldContain("not layers that the node already had, or that an ImageSet had staged");
        all.Output.ShouldContain("node node-b: kubectl port-forward to pod agent-b ended");
        (all.ExitCode, one.ExitCode).ShouldBe((3, 0));
    }

    [Fact]
    public async Task A_pod_selects_its_node_and_its_images()
    {
        using var agent = new AgentStandIn(status: s_status).Forwarding();
        await _scene.ApplyAsync(
            Scene.Any("", "v1", "pods", "Pod", isNamespaced: true),
            $$"""
            {
              "metadata": {"name": "web", "namespace": "default"},
              "spec": {
                "nodeName": "node-b",
                "initContainers": [{"name": "init", "image": "{{Pinned.Replace("@", ":1@", StringComparison.Ordinal)}}"}],
                "containers": [{"name": "cache", "image": "redis:7"}]
              }
            }
            """);

        var pulls = await Plugin.RunAsync(_scene.KubeConfig, agent.Folder, "peili", "pulls", "--pod", "web", "-o", "json");
        var missing = await Plugin.RunAsync(_scene.KubeConfig, agent.Folder, "peili", "pulls", "--pod", "shop/web");

        var node = JsonNode.Parse(pulls.OutputOrThrow("pulls"))!["nodes"]!.AsArray().ShouldHaveSingleItem()!;
        ((string?)node["node"]).ShouldBe("node-b");
        node["pulls"]!.AsArray().Select(pull => (string?)pull!["image"]).ShouldBe(["docker.io/library/redis:7", Pinned]);
        missing.Error.ShouldContain("pod shop/web not found");
        (await InNamespaceAsync("shop")).Error.ShouldContain("pod shop/web not found");
        (await InNamespaceAsync("default")).OutputOrThrow("pulls").ShouldContain("redis:7");
        (await InNamespaceAsync("peili-system")).OutputOrThrow("pulls").ShouldContain("redis:7");

        Task<CommandResult> InNamespaceAsync(string name) =>
            Plugin.RunAsync(_scene.KubeConfig, agent.Folder, "peili", "pulls", "-n", name, "--pod", "web");
    }

    [Fact]
    public async Task A_refusal_is_explained_and_a_pod_selects_its_own()
    {
        RefusalReport[] refusals = [new("reg.test/ledger:1", true, DateTimeOffset.UtcNow), new("reg.test/other:1", false, default)];
        using var agent = new AgentStandIn(status: s_status with { Refusals = refusals }).Forwarding();
        await _scene.ApplyAsync(
            Scene.Any("", "v1", "pods", "Pod", isNamespaced: true),
            """
            {
              "metadata": {"name": "ledger", "namespace": "default"},
              "spec": {"nodeName": "node-a", "containers": [{"name": "ledger", "image": "reg.test/ledger:1"}]}
            }
            """);

        var output = (await Plugin.RunAsync(_scene.KubeConfig, agent.Folder, "peili", "pulls", "--pod", "ledger")).OutputOrThrow("pulls");

        output.ShouldMatch(@"reg.test/ledger:1 on node-a, \w+ ago: nodes have the image, but the pull's credentials have no grant");
        output.ShouldContain("What to do: Give the pod a pull secret");
        output.ShouldNotContain("reg.test/other");
        output.ShouldNotContain("no pull is recorded");
    }

    [Fact]
    public async Task A_bare_name_means_the_pod_in_default_and_its_namesake_in_the_context_is_mentioned()
    {
        using var agent = new AgentStandIn(status: s_status).Forwarding();
        await _scene.ApplyAsync(Scene.Any("", "v1", "namespaces", "Namespace", isNamespaced: false), """{"metadata": {"name": "twin"}}""");
        foreach (var space in new[] { "default", "twin" })
        {
            await _scene.ApplyAsync(
                Scene.Any("", "v1", "pods", "Pod", isNamespaced: true),
                $$"""
                {
                  "metadata": {"name": "db-0", "namespace": "{{space}}"},
                  "spec": {"nodeName": "node-a", "containers": [{"name": "db", "image": "redis:7"}]}
                }
                """);
        }

        var config = Path.Combine(agent.Folder, "kubeconfig");
        File.Copy(_scene.KubeConfig, config);
        string[] setNamespace = ["--kubeconfig", config, "config", "set-context", "--current", "--namespace", "twin"];
        (await Command.RunAsync("kubectl", setNamespace, "", TestContext.Current.CancellationToken)).OutputOrThrow("kubectl config");

        var bare = await Plugin.RunAsync(config, agent.Folder, "peili", "pulls", "--pod", "db-0");
        var qualified = await Plugin.RunAsync(config, agent.Folder, "peili", "pulls", "--pod", "twin/db-0");

        bare.OutputOrThrow("pulls").ShouldMatch("pod default/db-0, on node node-a.\n.*use --pod twin/db-0\n$");
        qualified.OutputOrThrow("pulls").ShouldEndWith("pod twin/db-0, on node node-a.\n");
    }

    private static PullReport PullOf(string image) => new(
        image, DateTimeOffset.UtcNow, 4.5, IsRunning: false, 30 * Mebibyte, 20 * Mebibyte, 10 * Mebibyte, 1.5, 0.8,
        new Dictionary<string, int> { ["PeerFailed"] = 2 });
}
