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
    private const string WrongSecret = "of-nobody";

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(3);

    private static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_pod_needs_the_secret_of_a_private_image_that_another_node_has_also_in_an_outage()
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
        await CreateSecretAsync(cluster, PullSecret, front, RegistryFront.Secret);

        await RunAsync(cluster, "first", nodes[0], image, PullSecret);
        await KubectlAsync(cluster, "wait", "--for=condition=Ready", "pod/first", $"--timeout={s_patience.TotalSeconds:0}s");
        await cluster.Machines.WaitAnnouncedAsync(nodes[0], image.Image, Cancelled);
        await RunAsync(cluster, "refused", nodes[1], image, secret: null);
        await WaitForEventAsync(cluster, "refused", "pull access denied");
        await RunAsync(cluster, "second", nodes[1], image, PullSecret);
        await KubectlAsync(cluster, "wait", "--for=condition=Ready", "pod/second", $"--timeout={s_patience.TotalSeconds:0}s");

        front.Requests.Where(request => request.IsBlobDownload).ShouldAllBe(request => request.Client.Equals(nodes[0].Machine.Address));
        if (KubernetesCluster.Release.HasImageVolumes)
        {
            var record = Directory.GetFiles(Path.Combine(cluster.Nodes[1].Directory, "var/lib/kubelet/image_manager/pulled")).Select(File.ReadAllText)
                .Where(text => text.Contains(image.Repository, StringComparison.Ordinal)).ShouldHaveSingleItem();
            record.ShouldContain(PullSecret);
            record.ShouldNotContain("nodePodsAccessible");
        }

        await ShouldVerifyInOutageAsync(cluster, front, front.At(
            await cluster.Machines.PublishAsync(recipe with { Seed = MirroredCluster.NextSeed() }, "test/verified", "v1", Cancelled)));
    }

    private static async Task ShouldVerifyInOutageAsync(KubernetesCluster cluster, RegistryFront front, PushedImage image)
    {
        var nodes = cluster.Machines.Nodes;
        await CreateSecretAsync(cluster, WrongSecret, front, "wrong");
        await RunAsync(cluster, "before", nodes[0], image, PullSecret);
        await KubectlAsync(cluster, "wait", "--for=condition=Ready", "pod/before", $"--timeout={s_patience.TotalSeconds:0}s");
        await cluster.Machines.WaitAnnouncedAsync(nodes[0], image.Image, Cancelled);
        await EventuallyAsync(
            async () => (await nodes[1].Agent.ReadTextAsync($"/copies?ref={image.ByDigest}", Cancelled))
                .Contains("\"Credentials\"", StringComparison.Ordinal),
            cluster.ReadLogs);
        front.AnswerWith(503);

        await RunAsync(cluster, "wrong", nodes[1], image, WrongSecret);
        await WaitForEventAsync(cluster, "wrong", "503 Service Unavailable");
        await RunAsync(cluster, "right", nodes[1], image, PullSecret);

        await KubectlAsync(cluster, "wait", "--for=condition=Ready", "pod/right", $"--timeout={s_patience.TotalSeconds:0}s");
    }

    private static Task<string> CreateSecretAsync(KubernetesCluster cluster, string name, RegistryFront front, string password) =>
        KubectlAsync(
            cluster, "create", "secret", "docker-registry", name, $"--docker-server={front.Host}",
            $"--docker-username={RegistryFront.User}", $"--docker-password={password}");

    private static Task WaitForEventAsync(KubernetesCluster cluster, string pod, string text)
    {
        string[] arguments = ["get", "events", $"--field-selector=involvedObject.name={pod}", "--output=jsonpath={.items[*].message}"];
        return EventuallyAsync(
            async () => (await KubectlAsync(cluster, arguments)).Contains(text, StringComparison.Ordinal), cluster.ReadLogs);
    }

    private static async Task StartAgentsAsync(Cluster machines, CertificateAuthority authority)
    {
        var security = new SecurityFiles(Path.Combine(machines.Directory, "security"), authority);
        security.WriteKeys(SecurityFiles.NewKey());
        var options = new AgentOptions { Security = security, WriteHosts = true };
        await Task.WhenAll(machines.Nodes.Select(node => node.Agent.StartAsync(options, Cancelled)));
        await machines.WaitJoinedAsync(Cancelled);
    }

    private static async Task WriteHostsAsync(ClusterNode node, string registry)
    {
        var file = Path.Combine(Directory.CreateDirectory(Path.Combine(node.Containerd.HostsDirectory, registry)).FullName, "hosts.toml");
        await File.WriteAllTextAsync(file, $"server = \"http://{registry}\"\n\n[host]\n", Cancelled);
        await EventuallyAsync(async () => (await File.ReadAllTextAsync(file, Cancelled)).Contains($"{AgentProcess.RegistryEndpoint}", StringComparison.Ordinal), () => node.Agent.Log);
    }

    private static async Task RunAsync(KubernetesCluster cluster, string name, ClusterNode node, PushedImage image, string? secret)
    {
        var manifest =
            $$"""
              apiVersion: v1
              kind: Pod
              metadata: { name: {{name}} }
              spec:
                nodeName: {{node.Name}}
                terminationGracePeriodSeconds: 0
                imagePullSecrets: [{{(secret is null ? string.Empty : $"{{ name: {secret} }}")}}]
                containers: [{ name: main, image: "{{image.ByDigest}}" }]
              """;
        (await cluster.KubectlAsync(["apply", "-f", "-"], manifest, Cancelled)).OutputOrThrow("kubectl apply");
    }

    private static async Task<string> KubectlAsync(KubernetesCluster cluster, params string[] arguments) =>
        (await cluster.KubectlAsync(arguments, Cancelled)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");

    private static Task EventuallyAsync(Func<Task<bool>> condition, Func<string> describe) =>
        new Poll(s_patience, TimeSpan.FromMilliseconds(500)).UntilAsync(condition, describe, Cancelled);
}
