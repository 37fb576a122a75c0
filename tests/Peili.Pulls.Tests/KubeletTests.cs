using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Security;

namespace Peili.Pulls.Tests;

/// <summary>Pods of a whole Kubernetes whose nodes have agents. What a pod's events say, and whom kubelet believes to have proved a right to an image, only kubelet shows.</summary>
public sealed class KubeletTests
{
    private const int FrontPort = 5300;
    private const string PullSecret = "of-somebody";

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(3);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_pod_needs_the_secret_of_a_private_image_that_another_node_has()
    {
        Assert.SkipWhen(KubernetesCluster.WhyNot() is not null, KubernetesCluster.WhyNot() ?? string.Empty);
        await using var cluster = await KubernetesCluster.StartAsync(new KubernetesClusterOptions { Nodes = 2 }, Cancelled);
        using var authority = new CertificateAuthority();
        var nodes = cluster.Machines.Nodes;
        await StartAgentsAsync(cluster.Machines, authority);
        await using var front = await RegistryFront.StartAsync(cluster.Machines, FrontPort, Cancelled);
        front.IsPrivate = true;
        await Task.WhenAll(nodes.Select(node => WriteHostsAsync(node, front.Host)));
        var recipe = new ImageRecipe { Seed = MirroredCluster.NextSeed(), Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)], Command = ["/bin/busybox", "sleep", "infinity"] };
        var image = front.At(await cluster.Machines.PublishAsync(recipe, "test/private", "v1", Cancelled));
        await KubectlAsync(cluster, "create", "secret", "docker-registry", PullSecret, $"--docker-server={front.Host}", $"--docker-username={RegistryFront.User}", $"--docker-password={RegistryFront.Secret}");

        await RunAsync(cluster, "first", nodes[0], image, hasSecret: true);
        await KubectlAsync(cluster, "wait", "--for=condition=Ready", "pod/first", $"--timeout={s_patience.TotalSeconds:0}s");
        await cluster.Machines.WaitAnnouncedAsync(nodes[0], image.Image, Cancelled);
        await RunAsync(cluster, "refused", nodes[1], image, hasSecret: false);
        await EventuallyAsync(
            async () => (await KubectlAsync(cluster, "get", "events", "--field-selector=involvedObject.name=refused", "--output=jsonpath={.items[*].message}")).Contains("pull access denied", StringComparison.Ordinal),
            cluster.ReadLogs);
        await RunAsync(cluster, "second", nodes[1], image, hasSecret: true);
        await KubectlAsync(cluster, "wait", "--for=condition=Ready", "pod/second", $"--timeout={s_patience.TotalSeconds:0}s");

        front.Requests.Where(request => request.IsBlobDownload).ShouldAllBe(request => request.Client.Equals(nodes[0].Machine.Address));
        if (KubernetesCluster.Release.HasImageVolumes)
        {
            var record = Directory.GetFiles(Path.Combine(cluster.Nodes[1].Directory, "var/lib/kubelet/image_manager/pulled")).Select(File.ReadAllText)
                .Where(text => text.Contains(image.Repository, StringComparison.Ordinal)).ShouldHaveSingleItem();
            record.ShouldContain(PullSecret);
            record.ShouldNotContain("nodePodsAccessible");
        }
    }

    private static async Task StartAgentsAsync(Cluster machines, CertificateAuthority authority)
    {
        var security = new SecurityFiles(Path.Combine(machines.Directory, "security"), authority);
        security.WriteKeys(SecurityFiles.NewKey());
        await Task.WhenAll(machines.Nodes.Select(node => node.Agent.StartAsync(new AgentOptions { Security = security, WriteHosts = true }, Cancelled)));
        await machines.WaitJoinedAsync(Cancelled);
    }

    private static async Task WriteHostsAsync(ClusterNode node, string registry)
    {
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(node.Containerd.HostsDirectory, registry)).FullName, "hosts.toml");
        await File.WriteAllTextAsync(file, $"server = \"http://{registry}\"\n\n[host]\n", Cancelled);
        await EventuallyAsync(async () => (await File.ReadAllTextAsync(file, Cancelled)).Contains($"{AgentProcess.RegistryEndpoint}", StringComparison.Ordinal), () => node.Agent.Log);
    }

    private static async Task RunAsync(KubernetesCluster cluster, string name, ClusterNode node, PushedImage image, bool hasSecret)
    {
        var manifest =
            $$"""
              apiVersion: v1
              kind: Pod
              metadata: { name: {{name}} }
              spec:
                nodeName: {{node.Name}}
                terminationGracePeriodSeconds: 0
                imagePullSecrets: [{{(hasSecret ? $"{{ name: {PullSecret} }}" : string.Empty)}}]
                containers: [{ name: main, image: "{{image.ByDigest}}" }]
              """;
        (await cluster.KubectlAsync(["apply", "-f", "-"], manifest, Cancelled)).OutputOrThrow("kubectl apply");
    }

    private static async Task<string> KubectlAsync(KubernetesCluster cluster, params string[] arguments) =>
        (await cluster.KubectlAsync(arguments, Cancelled)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");

    private static Task EventuallyAsync(Func<Task<bool>> condition, Func<string> describe) =>
        new Poll(s_patience, TimeSpan.FromMilliseconds(500)).UntilAsync(condition, describe, Cancelled);
}
