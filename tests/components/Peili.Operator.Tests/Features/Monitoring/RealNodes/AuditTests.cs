using System.Text.Json.Nodes;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;
using static Peili.Operator.Tests.Features.Monitoring.RealNodes.AuditScene;

namespace Peili.Operator.Tests.Features.Monitoring.RealNodes;

/// <summary>
/// Compares the dashboards, the web page and <c>status</c> with the registry's log and the API server, through an eventful day.
/// Alerts wait for minutes, so they are only pending here. Peili.Prometheus.Tests lets them fire.
/// </summary>
public sealed class AuditTests
{
    private const string Operators = "app.kubernetes.io/component=operator";
    private const string Agents = "app.kubernetes.io/name=peili-agent";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Every_figure_agrees_with_the_registry_and_the_API_server()
    {
        Assert.SkipWhen(PrometheusServer.WhyNot is not null, PrometheusServer.WhyNot ?? "");
        await using var cluster = await RealCluster.StartAsync(nodes: 2);
        await cluster.InstallAsync();
        await cluster.ApplyMirrorAsync("default", new JsonObject { ["metrics"] = new JsonObject { ["mode"] = "Node" } });
        await cluster.WaitUntilReadyAsync();
        await using var prometheus = new PrometheusServer(cluster);
        await prometheus.StartAsync();
        var scene = new AuditScene(cluster, prometheus);

        await RollOutBeforeTheFirstScrapeAsync(scene);
        await CompareDashboardsAsync(scene);
        await CompareTotalsAsync(scene);
        var image = await PullAcrossRestartsAsync(scene);
        await CompareDashboardsAsync(scene);
        await MistypeARegistryAsync(scene);
        await StopTheRegistryAsync(scene, image);
        await CrashAnAgentAsync(scene);
        await SwitchOffAsync(scene);

        // This query has a series only after a failed reconcile.
        string[] mayBeEmpty = ["Operator: errors and age of work: errors {{controller}}"];
        (await scene.Dashboards.FindEmptyAsync()).Except(mayBeEmpty).ShouldBeEmpty();
    }

    /// <summary>A DaemonSet starts on two nodes, and on a third that joins with the startup taint.</summary>
    private static async Task RollOutBeforeTheFirstScrapeAsync(AuditScene scene)
    {
        var cluster = scene.Cluster;
        var image = await scene.PublishAsync(seed: 1, isRunnable: true);
        var daemonSet = $$"""
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: {name: app}
            spec:
              selector: {matchLabels: {app: app} }
              template:
                metadata: {labels: {app: app} }
                spec:
                  containers: [{name: app, image: "{{image.ByTag}}"}]
            """;
        (await cluster.Kubernetes.KubectlAsync(["apply", "-f", "-"], daemonSet, Cancellation)).OutputOrThrow("kubectl apply");
        var tainted = new KubernetesNodeOptions { Taints = ["peili.dev/agent-not-ready=:NoSchedule"] };
        await cluster.Kubernetes.AddNodeAsync(tainted, Cancellation);
        await ShouldBecomeAsync(
            "three pods run",
            () => cluster.KubectlAsync("get", "daemonset/app", "-o=jsonpath={.status.numberReady}"),
            ready => ready == "3");
        scene.CountPulls(image, nodes: 3);
        await scene.Prometheus.DiscoverAsync();
    }

    private static async Task CompareDashboardsAsync(AuditScene scene)
    {
        var (upstream, saved) = await scene.ReadTruthAsync();
        var dashboards = scene.Dashboards;
        saved.ShouldBeGreaterThan(0);

        await ShouldApproachAsync("Bytes saved", saved, () => dashboards.ReadAsync("Bytes saved"));
        await ShouldApproachAsync("Bytes from upstream", upstream, () => dashboards.ReadAsync("Bytes from upstream"));
        await ShouldApproachAsync("the share", (double)saved / (saved + upstream), () => dashboards.ReadAsync("Not pulled from upstream"));
        await ShouldApproachAsync("one registry's savings", saved, () => dashboards.ReadAsync("Bytes saved", UpstreamRegistry.Host));
        (await dashboards.ReadAsync("Bytes saved", "docker.io")).ShouldBeNull();

        await scene.PanelShouldShowAsync("Nodes that can mirror", 3);
        await scene.PanelShouldShowAsync("Leading operators", 1);
        foreach (var title in new[] { "Agents not ready", "Agents not scraped", "Without containerd", "certs.d not written" })
        {
            await scene.PanelShouldShowAsync(title, 0);
        }
    }

    /// <summary>The page of each replica and the status count since the agents started.</summary>
    private static async Task CompareTotalsAsync(AuditScene scene)
    {
        var (upstream, saved) = await scene.ReadTruthAsync();
        await ShouldApproachAsync("saved", saved, async () => (double?)(await scene.ReadStatusAsync())["saved"]!["fromPeers"]);
        await scene.StatusShouldSayAsync(0, "3 of 3 pods ready");
        foreach (var replica in await scene.ListPodsAsync(Operators))
        {
            await ShouldApproachAsync($"the savings of {replica}", saved, () => ReadPageAsync(replica, "fromPeers"));
            await ShouldApproachAsync($"the upstream bytes of {replica}", upstream, () => ReadPageAsync(replica, "fromUpstream"));
            var nodes = (await ClusterPageReader.ReadAsync(scene.Cluster, replica, "nodes")).AsArray();
            nodes.Select(node => $"{node!["name"]} {node["ready"]}").ShouldBe(scene.Cluster.Nodes.Select(node => $"{node.Name} True"));
        }

        async Task<double?> ReadPageAsync(string replica, string figure) =>
            (double?)(await ClusterPageReader.ReadAsync(scene.Cluster, replica, "savings"))[figure];
    }

    /// <summary>Two nodes pull while no operator runs, and the third with a new agent. Returns an image that the last node lacks.</summary>
    private static async Task<PushedImage> PullAcrossRestartsAsync(AuditScene scene)
    {
        var cluster = scene.Cluster;
        var image = await scene.PublishAsync(seed: 2);
        var spare = await scene.PublishAsync(seed: 3);
        await cluster.KubectlAsync("scale", "deployment/peili-operator", "-n=peili-system", "--replicas=0");
        await ShouldBecomeAsync("no operator runs", async () => (await scene.ListPodsAsync(Operators)).Length, pods => pods == 0);
        await scene.PanelShouldShowAsync("Agents not ready", null);
        (await cluster.PluginAsync("status")).Output.ShouldMatch("default +Unknown");

        await scene.PullAsync(0, image);
        await scene.PullAsync(0, spare);
        await cluster.WaitAnnouncedAsync(1, image);
        await scene.PullAsync(1, image);
        await cluster.KubectlAsync("scale", "deployment/peili-operator", "-n=peili-system", "--replicas=2");
        var onLastNode = $"--field-selector=spec.nodeName={cluster.Nodes[2].Name}";
        await cluster.KubectlAsync("delete", "pods", "-n=peili-system", $"-l={Agents}", onLastNode);
        await cluster.KubectlAsync("rollout", "status", "deployment/peili-operator", "-n=peili-system", "--timeout=3m");
        await scene.StatusShouldSayAsync(0, "3 of 3 pods ready");
        await cluster.WaitAnnouncedAsync(2, image);
        await scene.PullAsync(2, image);
        await scene.Prometheus.DiscoverAsync();
        return spare;
    }

    private static async Task MistypeARegistryAsync(AuditScene scene)
    {
        await scene.Cluster.KubectlAsync("run", "typo", "--image=upstraem.test:5000/team/app1:1");
        await scene.StatusShouldSayAsync(0, "upstraem.test:5000");
        await scene.Cluster.KubectlAsync("delete", "pod", "typo", "--wait=false");
    }

    private static async Task StopTheRegistryAsync(AuditScene scene, PushedImage image)
    {
        const string Alert = "alertname=\"PeiliUpstreamDown\"";
        await scene.Cluster.WaitAnnouncedAsync(2, image);
        await scene.Cluster.Machines.Upstream.StopAsync();
        await scene.PullAsync(2, image);

        await scene.AlertsShouldBeAsync($"{Alert},registry=\"{UpstreamRegistry.Host}\"", 1);
        await scene.StatusShouldSayAsync(1, $"Registry {UpstreamRegistry.Host} is down");
        await ShouldBecomeAsync(
            "the panel has the nodes of the RegistryMirror's outage",
            async () => (
                Panel: await scene.Dashboards.ReadAsync("Registries in an outage"),
                Server: await scene.Cluster.KubectlAsync("get", "registrymirror/default", "-o=jsonpath={.status.outages[*].nodes}")),
            nodes => nodes.Panel > 0 && $"{nodes.Panel}" == nodes.Server);
        (await scene.Prometheus.QueryAsync($"count_over_time(ALERTS{{{Alert}}}[30m])")).ShouldHaveSingleItem("the typo has raised none");

        await scene.Cluster.Machines.Upstream.StartAsync(Cancellation);
        await scene.AlertsShouldBeAsync(Alert, 0);
        await scene.PanelShouldShowAsync("Registries in an outage", null);
        await CompareDashboardsAsync(scene);
    }

    /// <summary>The rolling update stops at the first agent, which crashes at its memory limit.</summary>
    private static async Task CrashAnAgentAsync(AuditScene scene)
    {
        await scene.PatchAsync("""{"agent": {"resources": {"requests": {"memory": "12Mi"}, "limits": {"memory": "12Mi"} } } }""");
        await scene.StatusShouldSayAsync(1, "RolloutStopped");
        await scene.Prometheus.DiscoverAsync();

        await scene.PanelShouldShowAsync("Agents not ready", 1);
        await scene.PanelShouldShowAsync("Agents not scraped", 1);
        await scene.PanelShouldShowAsync("Nodes that can mirror", 3);
        await scene.AlertsShouldBeAsync("alertname=\"PeiliAgentDown\"", 1);
        await scene.AlertsShouldBeAsync("alertname=\"PeiliNodesNotReady\"", 1);
    }

    /// <summary>No new agent starts, so only a replacement of all at once frees the nodes.</summary>
    private static async Task SwitchOffAsync(AuditScene scene)
    {
        await scene.PatchAsync("""{"mode": "Inspect"}""");

        await ShouldBecomeAsync(
            "no hosts file names the agent",
            () => Task.FromResult(string.Join('\n', scene.Cluster.ReadHosts())),
            files => !files.Contains("127.0.0.1:29950", StringComparison.Ordinal));
        await scene.StatusShouldSayAsync(1, "no agent has confirmed");
        await scene.PanelShouldShowAsync("Agents not ready", 3);
    }
}
