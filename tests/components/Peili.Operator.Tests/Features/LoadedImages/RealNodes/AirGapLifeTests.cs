using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>The plugin on a node of a site without a registry, from before the network plugin until after <c>uninstall</c>.</summary>
public sealed class AirGapLifeTests(ITestOutputHelper output)
{
    private const string Network = "local.peili.invalid/network:1";
    private const string Dns = "registry.example/dns:1";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Install_needs_no_pod_network_and_uninstall_warns_and_leaves_what_the_node_had()
    {
        var options = new KubernetesNodeOptions { Taints = ["dedicated=edge:NoSchedule"] };
        await using var cluster = await RealCluster.StartAsync(options, nodes: 1, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        await cluster.Machines.Upstream.StopAsync();
        var node = cluster.Nodes[0];
        var configuration = Path.Combine(node.Directory, "etc/cni/net.d/pods.conflist");
        var podNetwork = await File.ReadAllTextAsync(configuration, Cancellation);
        File.Delete(configuration);
        await WaitForNetworkAsync(cluster, isReady: false);

        (await RunAsync(3, "install")).ShouldContain("Add --tolerate dedicated");
        (await RunAsync(0, "install", "--tolerate", "dedicated")).ShouldContain("the operator uses the host's network");
        (await node.Machine.RunAsync("ss", ["-Hltn"], Cancellation)).OutputOrThrow("ss").ShouldNotMatch(@":808[012]\s");
        await LoadAsync(cluster, await WriteArchiveAsync(cluster, 621, Network));
        (await node.Containerd.PullAsync(Network, cancellationToken: Cancellation)).Error.ShouldBeNull();

        await File.WriteAllTextAsync(configuration, podNetwork, Cancellation);
        await WaitForNetworkAsync(cluster, isReady: true);
        await RunAsync(0, "install");
        var deployment = await cluster.KubectlAsync("get", "deployment/peili-operator", "-n", "peili-system", "-o", "jsonpath={.spec}");
        deployment.ShouldNotMatch("hostNetwork|hostPort|network-unavailable|no-page|KUBERNETES_SERVICE_HOST|2995");
        deployment.ShouldContain("\"replicas\":2");

        // The distribution has imported and pinned another build under a name that is then loaded.
        await node.Containerd.ImportAsync(await WriteArchiveAsync(cluster, 622, Dns), Cancellation);
        await LoadScene.CtrAsync(node, "images", "label", Dns, "io.cri-containerd.pinned=pinned");
        var imported = await ReadRecordAsync(node, Dns);
        await cluster.KubectlAsync(
            "patch", "registrymirror", "default", "--type=merge", "-p",
            """{"spec":{"loadedImages":{"prefixes":["local.peili.invalid","registry.example"]}}}""");
        await LoadAsync(cluster, await WriteArchiveAsync(cluster, 623, Dns));
        (await ReadRecordAsync(node, Dns)).ShouldNotBe(imported);
        await cluster.KubectlAsync("create", "deployment", "checkout", $"--image={Network}");

        (await DeclineAtTerminalAsync(cluster, "\"$PLUGIN\" uninstall")).ShouldContain("nothing was removed");
        (await DeclineAtTerminalAsync(cluster, "set -o pipefail; \"$PLUGIN\" uninstall | cat")).ShouldContain("nothing was removed");
        (await DeclineAtTerminalAsync(cluster, "\"$PLUGIN\" uninstall >/dev/null 2>&1")).ShouldContain("used by Deployment");
        (await DeclineAtTerminalAsync(cluster, "timeout 60 \"$PLUGIN\" uninstall; exit $?")).ShouldContain("Add --yes");
        (await RunAsync(0, "uninstall")).ShouldContain($"{Network}, used by Deployment default/checkout");

        (await ReadRecordAsync(node, Dns)).ShouldBe(imported);
        (await LoadScene.CtrAsync(node, "images", "check", "-q")).ShouldContain(Dns);

        async Task<string> RunAsync(int status, params string[] arguments)
        {
            var result = await release.RunAsync(cluster, [.. arguments, "--timeout", "2m"]);
            output.WriteLine(result.Output + result.Error);
            result.ExitCode.ShouldBe(status, result.ExitCode == status ? "" : await cluster.DescribeAsync());
            return result.Output + result.Error;
        }
    }

    private static Task WaitForNetworkAsync(RealCluster cluster, bool isReady) => RealCluster.IsTrueAsync(
        async () =>
        {
            // The taint follows the condition.
            var state = await cluster.KubectlAsync("get", "nodes", "-o", "jsonpath={..taints}{..conditions}");
            return state.Contains("NetworkReady=false", StringComparison.Ordinal) != isReady
                && state.Contains("node.kubernetes.io/not-ready", StringComparison.Ordinal) != isReady;
        },
        isReady ? "the node is ready" : "the node is not ready");

    private static async Task<string> WriteArchiveAsync(RealCluster cluster, int seed, string name)
    {
        var path = Path.Combine(cluster.Machines.Directory, $"image-{seed}.tar");
        var image = await cluster.Machines.BuildAsync(LoadScene.Recipe(seed, 1000), Cancellation);
        await image.WriteOciArchiveAsync(path, name, Cancellation);
        return path;
    }

    private static async Task LoadAsync(RealCluster cluster, string archive) =>
        (await cluster.PluginAsync("load", archive)).OutputOrThrow("load");

    /// <summary>Returns the digest and the labels of a name.</summary>
    private static async Task<string> ReadRecordAsync(KubernetesNode node, string name)
    {
        var table = await LoadScene.CtrAsync(node, "images", "list", $"name=={name}");
        var cells = table.Split('\n')[1].Split(' ', StringSplitOptions.RemoveEmptyEntries);
        return $"{cells[2]} {cells[^1]}";
    }

    private static async Task<string> DeclineAtTerminalAsync(RealCluster cluster, string commandLine)
    {
        string[] command =
        [
            $"KUBECONFIG={cluster.Kubernetes.KubeConfig}", $"PLUGIN={Path.Combine(Checkout.Programs, "kubectl-peili")}", "TERM=dumb",
            "SHELL=/bin/bash", "script", "--quiet", "--return", "--command", commandLine, "/dev/null",
        ];
        var result = await Command.RunAsync("env", command, "n\n", Cancellation);
        result.ExitCode.ShouldBe(3, result.Output + result.Error);
        return result.Output;
    }
}
