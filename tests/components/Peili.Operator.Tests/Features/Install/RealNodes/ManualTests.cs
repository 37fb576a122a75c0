using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Install.RealNodes;

/// <summary>
/// A reader follows the README and the pages on installing, incidents, configuring and upgrading, first with the plugin, then with Helm.
/// </summary>
public sealed class ManualTests
{
    private const string Readme = "README.md";
    private const string Install = "docs/install.md";
    private const string Configure = "docs/configure.md";
    private const string Incidents = "docs/incidents.md";
    private const string Outages = "docs/outages.md";
    private const string Troubleshooting = "docs/troubleshooting.md";
    private const string Upgrade = "docs/upgrade.md";

    [Fact]
    public async Task Every_block_for_a_cluster_works_as_it_is_written()
    {
        Assert.SkipWhen(Checkout.Package is null, "no release was packed (make test-e2e, or PEILI_PACKAGE)");
        Assert.SkipWhen(Helm.Three.WhyNot is not null, Helm.Three.WhyNot ?? "");
        await using var cluster = await RealCluster.StartAsync(nodes: 2, importsImages: false);
        var hosts = cluster.ReadHosts();
        using var reader = new ManualReader(cluster, Checkout.Package!, Readme, Install, Incidents, Configure, Upgrade);
        reader.Names["registry.example"] = UpstreamRegistry.Host;
        reader.Names["redis:7"] = (await PublishAppAsync(cluster, "app", seed: 1)).ByTag;

        // A reader ends it with Ctrl-C.
        reader.Names[" --watch"] = "";

        await InstallWithPluginAsync(cluster, reader);
        await CheckCoverageAsync(cluster, reader);
        await FindBrokenNodeAsync(cluster, reader);
        await StopLeakedImageAsync(cluster, reader);
        await SwitchOffAndOnAsync(cluster, reader);
        await ConfigureAsync(cluster, reader);
        await reader.RunAsync(Install, "kubectl peili uninstall");
        cluster.ReadHosts().ShouldBe(hosts);

        await InstallWithHelmAsync(cluster, reader);
        await reader.RunAsync(Install, "helm uninstall");
        (await cluster.KubectlAsync("get", "namespaces,crds", "-o", "name")).ShouldNotContain("peili");

        reader.Unexecuted.ShouldBeEmpty();
    }

    private static async Task<PushedImage> PublishAppAsync(RealCluster cluster, string name, int seed)
    {
        var recipe = new ImageRecipe
        {
            Seed = seed,
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "timeout", "3600", "/bin/busybox", "sleep", "3600"],
        };
        return await cluster.Machines.PublishAsync(recipe, $"team/{name}", "v1", TestContext.Current.CancellationToken);
    }

    private static async Task InstallWithPluginAsync(RealCluster cluster, ManualReader reader)
    {
        (await reader.RunAsync(Readme, "make package")).ShouldMatch("node2 +unknown +Compatible +- +Inspecting");

        // README's command has come first.
        reader.Names["installing Peili"] = "upgrading to Peili";
        await reader.RunAsync(Install, "install --mode Inspect");
        (await reader.RunAsync(Install, "kubectl get nodemirrorstatus\n")).ShouldContain("PENDING");
        await reader.RunAsync(Install, "kubectl label nodes");

        var applied = await reader.RunAsync(Readme, "kind: RegistryMirror");
        applied.ShouldNotContain("warning");
        applied.ShouldMatch("node2 +default +unknown +Compatible +True");
        await AssertMirroringAsync(cluster);
        (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.spec.nodeSelector.mirror}")).ShouldBe("peili");
        await reader.RunAsync(Install, "install --mode Mirror");
        await reader.RunAsync(Install, "kubectl peili status");

        (await reader.RunAsync(Install, "kubectl run first")).ShouldMatch(@"node2 +\S+/team/app:v1 .*s.* [\d.]+ MiB +0 B +0 B ");
        (await reader.RunAsync(Upgrade, "kubectl describe")).ShouldContain("Progressing");
    }

    /// <summary>Both nodes have the image of one workload, and one node has that of the other.</summary>
    private static async Task CheckCoverageAsync(RealCluster cluster, ManualReader reader)
    {
        var report = await PublishAppAsync(cluster, "report", seed: 3);
        await cluster.PullAsync(0, report.ByTag);
        await cluster.WaitAnnouncedAsync(1, report);
        await cluster.KubectlAsync("create", "deployment", "app", "--replicas=0", $"--image={reader.Names["redis:7"]}");
        await cluster.KubectlAsync("create", "cronjob", "report", "--schedule=0 0 29 2 *", $"--image={report.ByTag}");
        await RealCluster.IsTrueAsync(
            async () => !(await cluster.PluginAsync("coverage", "--all-namespaces")).Output.Contains("GRANT", StringComparison.Ordinal),
            "every image has its grant");

        await reader.RunAsync(Outages, "coverage --all-namespaces");

        await cluster.KubectlAsync("delete", "deployment/app", "cronjob/report");
    }

    /// <summary>Removes <c>config_path</c> from one node's containerd, and restores it.</summary>
    private static async Task FindBrokenNodeAsync(RealCluster cluster, ManualReader reader)
    {
        var node = cluster.Nodes[1];
        var path = Path.Combine(node.Directory, "etc/containerd/config.toml");
        var lines = await File.ReadAllLinesAsync(path, TestContext.Current.CancellationToken);
        await ReconfigureAsync(lines.Where(line => !line.Contains("config_path", StringComparison.Ordinal)), "NeedsConfiguration");

        await reader.RunAsync(Troubleshooting, "kubectl peili status\n", exitCode: 1);

        await ReconfigureAsync(lines, "Mirroring");

        async Task ReconfigureAsync(IEnumerable<string> configuration, string reason)
        {
            await File.WriteAllLinesAsync(path, configuration, TestContext.Current.CancellationToken);
            await node.Containerd.RestartAsync(Signal.Terminate, TestContext.Current.CancellationToken);
            const string Reasons = """jsonpath={..conditions[?(@.type=="Ready")].reason} {..conditions[?(@.type=="Progressing")].reason}""";
            await RealCluster.IsTrueAsync(
                async () => await cluster.KubectlAsync("get", "registrymirror", "default", "-o", Reasons) == $"{reason} RolledOut",
                $"the RegistryMirror reports {reason}");
        }
    }

    private static async Task StopLeakedImageAsync(RealCluster cluster, ManualReader reader)
    {
        var cancellation = TestContext.Current.CancellationToken;
        var leaked = await cluster.Machines.PublishAsync(new ImageRecipe { Seed = 2 }, "team/leaked", "1", cancellation);
        var holder = cluster.Nodes[0];
        reader.Names["sha256:DIGEST"] = leaked.Image.Root.Digest;
        await cluster.PullAsync(0, leaked.ByTag);
        await cluster.WaitAnnouncedAsync(1, leaked);

        (await reader.RunAsync(Incidents, "--output wide")).ShouldMatch($"{holder.Name} .*{leaked.Image.Root.Digest}");
        await reader.RunAsync(Incidents, "filters");
        await cluster.Machines.Upstream.StopAsync();
        foreach (var reference in new[] { leaked.ByTag, leaked.ByDigest })
        {
            (await cluster.Nodes[1].Containerd.PullAsync(reference, cancellationToken: cancellation)).Succeeded.ShouldBeFalse(reference);
        }

        await cluster.Machines.Upstream.StartAsync(cancellation);
        (await reader.RunAsync(Incidents, "exit status")).ShouldMatch($"{holder.Name} .*yes, but filtered");

        await holder.Containerd.RemoveImageAsync(leaked.ByTag, cancellation);
        await RealCluster.IsTrueAsync(
            async () => (await reader.RunAsync(Incidents, "exit status")).Contains("exit status 1", StringComparison.Ordinal),
            "no copy is left");
    }

    private static async Task SwitchOffAndOnAsync(RealCluster cluster, ManualReader reader)
    {
        await reader.RunAsync(Incidents, "\"Inspect\"");

        // The reader watches the status meanwhile.
        await cluster.WaitUntilReadyAsync();
        await RealCluster.IsTrueAsync(async () => (await cluster.PluginAsync("status")).ExitCode == 0, "no node is left");
        (await reader.RunAsync(Incidents, "status --watch")).ShouldContain("The agents only report");
        cluster.ReadHosts().ShouldAllBe(file => !file.Contains("127.0.0.1:29950", StringComparison.Ordinal));

        await reader.RunAsync(Incidents, "\"Mirror\"");
        await AssertMirroringAsync(cluster);
    }

    private static async Task ConfigureAsync(RealCluster cluster, ManualReader reader)
    {
        await reader.RunAsync(Install, "remediation");
        await reader.RunAsync(Configure, "registries");
        (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.spec.registries[*]}")).ShouldBe("docker.io");

        reader.Save("ca.crt", "a certificate");
        await reader.RunAsync(Configure, "create secret");
        (await cluster.DecodedAsync("secret", "mirror-login", "password")).ShouldBe("secret");
        await reader.RunAsync(Configure, "paused");
    }

    private static async Task InstallWithHelmAsync(RealCluster cluster, ManualReader reader)
    {
        reader.Save(".config/containers/registries.conf", $"[[registry]]\nlocation = \"{UpstreamRegistry.Host}\"\ninsecure = true\n");
        await reader.RunAsync(Install, "make publish", cluster.Kubernetes.ControlPlaneMachine);
        reader.SaveBlock("values.yaml", Install, "mode: Inspect");

        await reader.RunAsync(Install, "helm upgrade --install");

        await RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync("get", "nodemirrorstatus", "-o", "jsonpath={..status.verdict}") == "Compatible Compatible",
            "both nodes are inspected");

        reader.SaveBlock("values.yaml", Install, "remediation: Restart");
        await reader.RunAsync(Install, "helm upgrade peili");
        await AssertMirroringAsync(cluster);
        (await cluster.KubectlAsync("get", "registrymirrors", "-o", "jsonpath={..spec.containerd.remediation}")).ShouldBe("Restart");
    }

    /// <summary>Does not wait, because the manual's commands must do that.</summary>
    private static async Task AssertMirroringAsync(RealCluster cluster) =>
        (await cluster.KubectlAsync("get", "registrymirror", "default", "-o", "jsonpath={.status.nodes.ready}")).ShouldBe("2");
}
