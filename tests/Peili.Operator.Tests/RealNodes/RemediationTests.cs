using System.Text.Json.Nodes;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>
/// Nodes with the containerd settings of EKS, each under a systemd of its own: inspected, mirrored as they are, and remediated.
/// </summary>
public sealed class RemediationTests(ITestOutputHelper output)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Discarding_nodes_mirror_without_a_restart_or_are_remediated_one_at_a_time_past_a_failure()
    {
        var settings = new ContainerdSettings { DiscardUnpackedLayers = true, ConfigPathIsList = true };
        await using var cluster = await RealCluster.StartAsync(new KubernetesNodeOptions { Systemd = true, Settings = settings });
        await cluster.InstallAsync();
        var daemons = await DaemonsAsync(cluster);
        await InspectAsync(cluster);
        await MirrorAsync(cluster);
        (await DaemonsAsync(cluster)).ShouldBe(daemons);

        await cluster.ApplyMirrorAsync("default", Spec("""{"keepLayers": {"mode": "Disabled"}}"""));
        await IsTrueAsync(cluster, async () => await NodesAsync(cluster, "needsConfiguration") == "3", "the operator sees that they need configuration");
        (await StatusesAsync(cluster, "restartRequired")).ShouldBe("true true true");

        // The second one's configuration cannot be written, as on a system whose /etc is an image.
        var second = cluster.Nodes[1];
        await RemountAsync(second, "ro");
        await cluster.ApplyMirrorAsync("default", Spec("""{"keepLayers": {"mode": "Disabled"}, "containerd": {"remediation": "Restart"}}"""));
        var most = 0;
        await BecomeCompatibleAsync(2);
        var degraded = await DegradedAsync(cluster);
        output.WriteLine(degraded);
        degraded.ShouldContain("RemediationFailed");
        degraded.ShouldContain($"node {second.Name}");
        EditedOn(cluster).ShouldBe([cluster.Nodes[0].Name, cluster.Nodes[2].Name]);

        await RemountAsync(second, "rw");
        await cluster.KubectlAsync("delete", "pod", "-n", "peili-system", $"peili-remediate-{second.Name}");
        await BecomeCompatibleAsync(3);
        most.ShouldBe(1, "one at a time");
        await cluster.WaitUntilReadyAsync();
        EditedOn(cluster).ShouldBe(cluster.Nodes.Select(node => node.Name));
        await IsTrueAsync(cluster, async () => await PodsAsync(cluster) == 0, "what remedied them goes");

        Task BecomeCompatibleAsync(int nodes) => IsTrueAsync(
            cluster,
            async () =>
            {
                most = Math.Max(most, await PodsAsync(cluster, "--field-selector=status.phase!=Failed,status.phase!=Succeeded"));
                return await NodesAsync(cluster, "compatible") == $"{nodes}";
            },
            $"{nodes} are compatible");
    }

    private static JsonObject Spec(string json) => JsonNode.Parse(json)!.AsObject();

    private static Task<string> StatusesAsync(RealCluster cluster, string field) =>
        cluster.KubectlAsync("get", "nodemirrorstatus", "-o", $"jsonpath={{.items[*].status.{field}}}");

    private static Task<string[]> DaemonsAsync(RealCluster cluster) => Task.WhenAll(cluster.Nodes.Select(async node =>
        (await node.Machine.RunAsync("pidof", ["containerd"], Cancellation)).OutputOrThrow("pidof")));

    private async Task InspectAsync(RealCluster cluster)
    {
        var before = cluster.ReadHosts();
        var filesBefore = await ListFilesAsync();
        await cluster.ApplyMirrorAsync("default", Spec("""{"mode": "Inspect", "containerd": {"remediation": "Restart"}}"""));
        await cluster.WaitUntilReadyAsync();

        var table = await cluster.KubectlAsync("get", "nodemirrorstatus");
        output.WriteLine(table);
        table.Split('\n', StringSplitOptions.RemoveEmptyEntries)[1..].ShouldAllBe(row =>
            row.Contains("Compatible", StringComparison.Ordinal) && row.Contains(" false ", StringComparison.Ordinal)
            && row.Contains("write /etc/containerd/certs.d/", StringComparison.Ordinal));
        var pending = await StatusesAsync(cluster, "pendingChanges");
        pending.ShouldContain("write /etc/containerd/certs.d/_default/hosts.toml");
        pending.ShouldContain("label manifests");
        await IsTrueAsync(cluster, PredictsMirroringAsync, "coverage predicts what mirroring would give");
        cluster.ReadHosts().ShouldBe(before);
        (await ListFilesAsync()).ShouldBe(filesBefore);

        async Task<bool> PredictsMirroringAsync() => (await cluster.PluginAsync("coverage", "-n", "peili-system")).Output
            .Contains("and the mode were Mirror (1 Safe)", StringComparison.Ordinal);

        async Task<string> ListFilesAsync() =>
            (await cluster.Nodes[0].Machine.RunAsync("find", ["/etc/containerd", "/etc/docker", "/var/lib/peili"], Cancellation)).Output;
    }

    private async Task MirrorAsync(RealCluster cluster)
    {
        await cluster.ApplyMirrorAsync("default");
        await IsTrueAsync(
            cluster, async () => await StatusesAsync(cluster, """conditions[?(@.type=="Ready")].status""") == "True True True",
                "all mirror");

        var recipe = ImageRecipe.OneLayer(seed: 37, 3_000_000) with
        {
            Files = [new ImageFile("bin/app/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/app/busybox", "sleep", "600"],
        };
        var image = await cluster.Machines.PublishAsync(recipe, "team/app", "v1", Cancellation);
        await cluster.PullAsync(0, image.ByTag);
        await cluster.Machines.Upstream.StopAsync();
        var placement = $$$"""--overrides={"apiVersion": "v1", "spec": {"nodeName": "{{{cluster.Nodes[1].Name}}}"}}""";
        await cluster.KubectlAsync("run", "app", $"--image={image.ByTag}", placement);
        await cluster.KubectlAsync("wait", "pod/app", "--for=condition=Ready", "--timeout=180s");
        await cluster.Machines.Upstream.StartAsync(Cancellation);
    }

    private static IEnumerable<string> EditedOn(RealCluster cluster) =>
        cluster.Nodes.Where(node => cluster.ReadHosts(node).Any(file => file.Contains("discard_unpacked_layers = false", StringComparison.Ordinal))).Select(node => node.Name);

    private static async Task RemountAsync(KubernetesNode node, string mode) =>
        (await node.Machine.RunAsync("mount", ["-o", $"remount,bind,{mode}", "/etc/containerd"], Cancellation)).OutputOrThrow($"mount of {node.Name}");

    private static Task<string> DegradedAsync(RealCluster cluster) =>
        cluster.KubectlAsync("get", "registrymirror", "default", "-o", """jsonpath={.status.conditions[?(@.type=="Degraded")]}""");

    private async Task IsTrueAsync(RealCluster cluster, Func<Task<bool>> condition, string what)
    {
        try
        {
            await RealCluster.IsTrueAsync(condition, what);
        }
        catch (ShouldAssertException)
        {
            output.WriteLine(await cluster.DescribeAsync());
            throw;
        }
    }

    private static Task<string> NodesAsync(RealCluster cluster, string verdict) => cluster.KubectlAsync("get", "registrymirror", "default", "-o", $"jsonpath={{.status.nodes.{verdict}}}");

    private static async Task<int> PodsAsync(RealCluster cluster, params string[] selection) =>
        (await cluster.KubectlAsync(["get", "pods", "-n", "peili-system", "-l", "app.kubernetes.io/name=peili-remediate", "-o", "name", .. selection])).Split('\n', StringSplitOptions.RemoveEmptyEntries).Length;
}
