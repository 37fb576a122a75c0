using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.Install.RealNodes;

/// <summary>What an owner of Talos nodes changes after the installation, on imitated nodes of 1.13 and 1.14.</summary>
public sealed class TalosTests
{
    private const string Agent = "http://127.0.0.1:29950";
    private const string OwnEntry = "https://127.0.0.1:29950";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_status_is_true_after_each_change_and_its_remedies_work()
    {
        Assert.SkipWhen(ImitatedPlatform.WhyNoTalos is not null, ImitatedPlatform.WhyNoTalos ?? "");
        await using var cluster = await RealCluster.StartAsync(nodes: 0, importsImages: false);
        using var release = await UnpackedRelease.CreateAsync();
        await cluster.Kubernetes.AddNodeAsync(ImitatedPlatform.Talos113.ToNodeOptions(), Cancellation);
        await cluster.Kubernetes.AddNodeAsync(ImitatedPlatform.Talos114.ToNodeOptions(), Cancellation);
        var early = await PublishAsync(cluster, seed: 1);
        await cluster.PullAsync(0, early.ByTag);
        (await release.RunAsync(cluster, "install")).OutputOrThrow("install");

        await ShouldMirrorBesideThePlatformsEntryAsync(cluster);
        await ShouldStayReadyWithANewAccountAsync(cluster);
        await ShouldGetDiscardedLayersBackAsync(cluster, early);
        await ShouldNameAClosedPortAsync(cluster);
        await ShouldNoteASkippedFallbackAsync(cluster);

        var removed = await release.RunAsync(cluster, "uninstall");
        Unwrap(removed.OutputOrThrow("uninstall") + removed.Error).ShouldContain("asks only 127.0.0.1:29950, so these pulls fail");
        var hosts = cluster.Nodes[1].Containerd.HostsDirectory;
        Directory.GetFiles(hosts, "*", SearchOption.AllDirectories).Select(File.ReadAllText)
            .Where(text => text.Contains(Agent) || text.Contains(OwnEntry)).ShouldBe([Mirrors("http://cache.test", Agent)]);
    }

    private static async Task ShouldMirrorBesideThePlatformsEntryAsync(RealCluster cluster)
    {
        var node = cluster.Nodes[1];
        Array.ForEach(Directory.GetDirectories(node.Containerd.HostsDirectory), folder => Directory.Delete(folder, recursive: true));
        await WriteHostsAsync(node, "docker.io", Mirrors("http://cache.test", Agent));
        var owners = await WriteHostsAsync(node, UpstreamRegistry.Host, Mirrors($"http://{UpstreamRegistry.Host}"));
        await RealCluster.IsTrueAsync(async () => (await File.ReadAllTextAsync(owners, Cancellation)).Contains(OwnEntry), "it is written");

        await WaitForStatusAsync(cluster, "docker.io/hosts.toml has http://cache.test before the agent");
        await cluster.WaitUntilReadyAsync();
        Unwrap((await cluster.PluginAsync("check", node.Name)).Output).ShouldContain("ready, but not for every pull");
        await ShouldShareInAnOutageAsync(cluster, await PublishAsync(cluster, seed: 2));
    }

    private static async Task ShouldStayReadyWithANewAccountAsync(RealCluster cluster)
    {
        var node = cluster.Nodes[0];
        const string account = "[plugins.'io.containerd.cri.v1.images'.registry.configs.'hub.test'.auth]\nusername = 'user'\n";
        await File.AppendAllTextAsync(Path.Combine(node.Directory, "etc/cri/conf.d/cri.toml"), account, Cancellation);

        await RealCluster.IsTrueAsync(async () => (await ReadAsync(".findings[*].reason")).Contains("EditedSinceStart"), "it is noted");
        (await ReadAsync(".verdict")).ShouldBe("Compatible");

        Task<string> ReadAsync(string field) =>
            cluster.KubectlAsync("get", "nodemirrorstatus", node.Name, "-o", $"jsonpath={{.status{field}}}");
    }

    /// <summary>talosctl image remove deletes one name through containerd's API, and waits for the garbage collection.</summary>
    private static async Task ShouldGetDiscardedLayersBackAsync(RealCluster cluster, PushedImage image)
    {
        var located = await cluster.PluginAsync("locate", image.ByTag);
        Unwrap(located.Output).ShouldContain("(talosctl image list, talosctl image remove)");

        var containerd = cluster.Nodes[0].Containerd;
        var listed = (await containerd.RunCtrAsync(["images", "list"], Cancellation)).OutputOrThrow("ctr images list");
        foreach (var name in listed.Split('\n').Where(line => line.Contains(image.Image.Root.Digest)).Select(line => line.Split(' ')[0]))
        {
            (await containerd.RunCtrAsync(["images", "remove", "--sync", name], Cancellation)).OutputOrThrow("ctr images remove");
        }

        await ShouldShareInAnOutageAsync(cluster, image);
    }

    /// <summary>The ingress firewall of Talos passes replies, and what arrives by loopback.</summary>
    private static async Task ShouldNameAClosedPortAsync(RealCluster cluster)
    {
        const string rules = """
            for protocol in tcp udp; do
                iptables "$0" INPUT ! --in-interface lo --protocol $protocol --dport 29951 --match conntrack --ctstate NEW --jump DROP
            done
            """;
        var node = cluster.Nodes[1];
        (await node.Machine.RunAsync("sh", ["-ec", rules, "--insert"], Cancellation)).OutputOrThrow("iptables");
        await cluster.KubectlAsync(
            "delete", "pods", "-n", "peili-system", "-l", "app.kubernetes.io/name=peili-agent",
            $"--field-selector=spec.nodeName={node.Name}");

        await WaitForStatusAsync(cluster, "open the peer port for TCP from the other nodes and from the operator's pods");

        (await node.Machine.RunAsync("sh", ["-ec", rules, "--delete"], Cancellation)).OutputOrThrow("iptables");
        await cluster.WaitUntilReadyAsync();
    }

    private static async Task ShouldNoteASkippedFallbackAsync(RealCluster cluster)
    {
        var node = cluster.Nodes[0];
        await WriteHostsAsync(node, "_default", $"server = '{Agent}'\ncapabilities = ['pull', 'resolve']\n");

        await WaitForStatusAsync(cluster, "Remove skipFallback");
        var pull = await node.Containerd.PullAsync("new.test/team/app:1", cancellationToken: Cancellation);
        pull.Error.ShouldNotBeNull().ShouldEndWith("not found");
    }

    private static async Task ShouldShareInAnOutageAsync(RealCluster cluster, PushedImage image)
    {
        await cluster.PullAsync(0, image.ByTag);
        await cluster.WaitAnnouncedAsync(1, image);
        await cluster.Machines.Upstream.StopAsync();
        await cluster.PullAsync(1, image.ByTag);
        await cluster.Machines.Upstream.StartAsync(Cancellation);
    }

    private static Task WaitForStatusAsync(RealCluster cluster, string text) =>
        RealCluster.IsTrueAsync(async () => Unwrap((await cluster.PluginAsync("status")).Output).Contains(text), $"status says: {text}");

    private static string Unwrap(string text) => string.Join(' ', text.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries));

    private static Task<PushedImage> PublishAsync(RealCluster cluster, int seed) =>
        cluster.Machines.PublishAsync(ImageRecipe.OneLayer(seed, 100_000), $"team/app{seed}", "1", Cancellation);

    /// <summary>The text that Talos generates for a list of endpoints.</summary>
    private static string Mirrors(params string[] endpoints) =>
        "[host]\n" + string.Concat(endpoints.Select(endpoint => $"  [host.'{endpoint}']\n    capabilities = ['pull', 'resolve']\n"));

    private static async Task<string> WriteHostsAsync(KubernetesNode node, string registry, string text)
    {
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(node.Containerd.HostsDirectory, registry)).FullName, "hosts.toml");
        await File.WriteAllTextAsync(file, text, Cancellation);
        return file;
    }
}
