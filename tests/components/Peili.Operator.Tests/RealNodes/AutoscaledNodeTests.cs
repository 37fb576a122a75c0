using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;

namespace Peili.Operator.Tests.RealNodes;

/// <summary>A node that joins for waiting pods, after an installation without a registry.</summary>
[RunsAlone]
public sealed class AutoscaledNodeTests
{
    /// <summary>The node has no image, and pulls its sandbox image. Its cluster DNS drops every query.</summary>
    private const string UserData = $"""
        set -e
        iptables --append INPUT --destination 127.0.0.53 --jump DROP
        mkdir -p /etc/containerd/certs.d/peili.test
        echo 'server = "http://{UpstreamRegistry.Host}"' >/etc/containerd/certs.d/peili.test/hosts.toml
        """;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Pods_that_wait_for_a_tainted_node_without_cluster_dns_take_no_layer_from_the_registry()
    {
        await using var cluster = await RealCluster.StartAsync(nodes: 1, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        await PublishAsync(cluster, seed: 0, "pause");
        var installed = (await release.RunAsync(cluster, "install")).OutputOrThrow("install");
        installed.ShouldContain("docs/configure.md#autoscaled-clusters");
        for (var number = 1; number <= 2; number++)
        {
            const string onNewNode = """--overrides={"spec":{"nodeSelector":{"pool":"new"}}}""";
            var app = await PublishAsync(cluster, number, $"team/app{number}");
            await cluster.PullAsync(0, app.ByTag);
            await cluster.KubectlAsync("run", $"app{number}", $"--image={app.ByTag}", onNewNode);
        }

        // Its Node never lists an image, so delivery cannot wait for that.
        var options = new KubernetesNodeOptions
        {
            UserData = UserData,
            Labels = new Dictionary<string, string> { ["pool"] = "new" },
            Taints = ["peili.dev/agent-not-ready=:NoSchedule"],
            KubeletFlags = ["--cluster-dns=127.0.0.53", "--node-status-max-images=0"],
        };
        var node = await cluster.Kubernetes.AddNodeAsync(options, Cancellation);

        var ready = await cluster.Kubernetes.KubectlAsync(["wait", "--for=condition=Ready", "pods", "--all", "--timeout=4m"], Cancellation);
        ready.ExitCode.ShouldBe(0, ready.ExitCode == 0 ? "" : await cluster.DescribeAsync());
        var requests = await cluster.Machines.Upstream.ReadRequestsAsync(Cancellation);
        var downloads = requests.Where(request => request.IsBlobDownload && request.Client.Equals(node.Machine.Address));
        downloads.Select(request => request.Target.Split("/blobs/")[0]).Distinct().ShouldBe(["/v2/pause"]);
        (await cluster.KubectlAsync("get", "events", "-A", "--field-selector=reason=AgentReady")).ShouldContain(node.Name);
        (await cluster.PluginAsync("status")).Output.ShouldNotContain("taint");
    }

    private static Task<PushedImage> PublishAsync(RealCluster cluster, int seed, string repository)
    {
        var recipe = ImageRecipe.OneLayer(seed, 1_000_000) with
        {
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "sleep", "infinity"],
        };
        return cluster.Machines.PublishAsync(recipe, repository, "1", Cancellation);
    }
}
