using System.Text.Json.Nodes;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Remediation.RealNodes;

/// <summary>
/// Nodes with the containerd settings of EKS, each under a systemd of its own: inspected, mirrored as they are, and remediated.
/// </summary>
public sealed class RemediationTests(ITestOutputHelper output)
{
    private static readonly TimeSpan s_faultTimeout = TimeSpan.FromMinutes(5);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Discarding_nodes_mirror_without_a_restart_or_are_remediated_one_at_a_time_past_a_failure_and_a_loss()
    {
        var settings = new ContainerdSettings { DiscardUnpackedLayers = true, ConfigPathIsList = true };
        await using var cluster = await RealCluster.StartAsync(new KubernetesNodeOptions { Systemd = true, Settings = settings });
        await cluster.InstallAsync();
        var daemons = await DaemonsAsync(cluster);
        await RunAsync(cluster.Nodes[1], "mkdir -p /etc/docker/certs.d/old.test && cd /etc/docker/certs.d/old.test"
            + " && echo '[host.\"https://mirror.test\"]' >hosts.toml");
        await InspectAsync(cluster);
        var image = await MirrorAsync(cluster);
        (await DaemonsAsync(cluster)).ShouldBe(daemons);
        await RunAsync(cluster.Nodes[1], "grep mirror.test /etc/containerd/certs.d/old.test/hosts.toml");
        await RunAsync(cluster.Nodes[0], "test ! -e /etc/docker/certs.d");

        await cluster.ApplyMirrorAsync("default", Spec("""{"keepLayers": {"mode": "Disabled"}}"""));
        await IsTrueAsync(cluster, async () => await NodesAsync(cluster, "needsConfiguration") == "3", "the operator sees that they need configuration");
        (await StatusesAsync(cluster, "restartRequired")).ShouldBe("true true true");

        // The second one's configuration cannot be written, as on a system whose /etc is an image.
        var second = cluster.Nodes[1];
        await RemountAsync(second, "ro");
        await cluster.KubectlAsync("label", "node", cluster.Nodes[0].Name, "node-role.kubernetes.io/control-plane=");
        await StartPodsAsync(cluster, cluster.Nodes[2], image);
        var fault = cluster.Nodes[2].DuringNextRestartAsync(() => EndPodsAsync(cluster, cluster.Nodes[2]));
        await FollowStatusAsync(cluster, "kubectl patch");
        await fault.WaitAsync(s_faultTimeout, Cancellation);
        await IsTrueAsync(
            cluster,
            async () => (await DegradedAsync(cluster)).Contains("ContainersLost", StringComparison.Ordinal),
            "the loss is reported");
        (await DegradedAsync(cluster)).ShouldMatch(
            $@"node {cluster.Nodes[2].Name}: containerd lost 1 of \d+ running containers in its restart: default/lost/lost\. ");
        EditedOn(cluster).ShouldBe([cluster.Nodes[2].Name]);

        await FollowStatusAsync(cluster, "kubectl -n peili-system delete");
        var most = 0;
        await IsTrueAsync(
            cluster,
            async () => (await cluster.PluginAsync("status")).Output.Contains("does not mirror yet", StringComparison.Ordinal),
            "the only control plane waits for its restart");
        (await DaemonsAsync(cluster))[0].ShouldBe(daemons[0]);
        await cluster.Nodes[0].Containerd.RestartAsync(Signal.Terminate, Cancellation);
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

    private static async Task StartPodsAsync(RealCluster cluster, KubernetesNode node, string image)
    {
        var placement = $$$"""--overrides={"apiVersion": "v1", "spec": {"nodeName": "{{{node.Name}}}"}}""";
        foreach (var (name, seconds) in new[] { ("lost", 3601), ("completed", 3602), ("deleted", 3603) })
        {
            await cluster.KubectlAsync(
                "run", name, $"--image={image}", "--restart=Never", placement,
                "--command", "--", "/bin/app/busybox", "sh", "-c", $"/bin/app/busybox sleep {seconds}; exit 0");
        }

        await cluster.KubectlAsync("wait", "pod/lost", "pod/completed", "pod/deleted", "--for=condition=Ready", "--timeout=180s");
    }

    /// <summary>Fault injection: one pod loses its shim while containerd is down. Then one completes, and one is deleted.</summary>
    private static async Task EndPodsAsync(RealCluster cluster, KubernetesNode node)
    {
        await RunAsync(node, "shell=$(ps -o ppid= -p $(pgrep -fx '/bin/app/busybox sleep 3601')); kill -KILL $(ps -o ppid= -p $shell)");
        await node.Containerd.StartAsync(Cancellation);
        await RunAsync(node, "kill $(pgrep -fx '/bin/app/busybox sleep 3602')");
        await cluster.KubectlAsync("delete", "pod", "deleted", "--grace-period=1");
    }

    /// <summary>Runs a command that <c>status</c> prints, in a shell.</summary>
    private async Task FollowStatusAsync(RealCluster cluster, string start)
    {
        var status = (await cluster.PluginAsync("status")).Output;
        output.WriteLine(status);
        status.ShouldNotContain("peili-agent remediate");
        var command = status.Split('\n').Select(line => line.Split("What to do: ")[^1])
            .Single(line => line.StartsWith(start, StringComparison.Ordinal));
        (await Command.RunAsync("env", [$"KUBECONFIG={cluster.Kubernetes.KubeConfig}", "sh", "-c", command], "", Cancellation))
            .OutputOrThrow(command);
    }

    /// <summary>Runs a script in the node's own PID namespace, so that it can signal only the node's processes.</summary>
    private static async Task RunAsync(KubernetesNode node, string script)
    {
        await using var shell = await node.Machine.StartProcessAsync("sh", ["-ec", script], cancellationToken: Cancellation);
        (await shell.Exited.WaitAsync(s_faultTimeout, Cancellation)).ShouldBe(0, $"{script}: {shell.Error}");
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

    private async Task<string> MirrorAsync(RealCluster cluster)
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
        await cluster.Machines.WaitForGrantAsync(cluster.Machines.Nodes[0], image.ByTag, Cancellation);
        await cluster.Machines.Upstream.StopAsync();
        var placement = $$$"""--overrides={"apiVersion": "v1", "spec": {"nodeName": "{{{cluster.Nodes[1].Name}}}"}}""";
        await cluster.KubectlAsync("run", "app", $"--image={image.ByTag}", placement);
        await cluster.KubectlAsync("wait", "pod/app", "--for=condition=Ready", "--timeout=180s");
        await cluster.Machines.Upstream.StartAsync(Cancellation);
        return image.ByTag;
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
