using System.Net;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.ImageSets.RealNodes;

/// <summary>What an ImageSet promises about private and deleted images, with real kubelets and a real registry.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class SetPromiseTests(SharedRealCluster shared)
{
    private const string Login = "{ name: login }";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Neither_a_workload_without_a_secret_nor_an_outage_makes_a_set_copy_a_private_image()
    {
        await using var scene = await SetScene.StartAsync(shared, "private");
        var cluster = scene.Cluster;
        var other = cluster.Nodes[^1];
        var image = await scene.PublishAsync($"{UpstreamRegistry.PrivateRepositories}payroll");
        await LogInAsync(cluster, "private");
        await LogInAsync(cluster, "peili-system");
        await scene.DeployAsync("owner", cluster.Nodes[0], image.ByTag, Login);
        await scene.DeployAsync("borrower", other, image.ByTag);
        (await scene.StartsAsync("owner")).ShouldBeTrue();
        (await scene.StartsAsync("borrower")).ShouldBeFalse();

        await scene.ApplySetAsync(SpecOf("borrower", Login));
        var waiting = await scene.WaitForSetAsync(status => status is { ObservedGeneration: 1, Images.Count: 1 }, "the set has a status");
        waiting.Images[0].Reason.ShouldBe("AwaitingPod");

        // The borrower's pod must not find the image that the next pull brings.
        await cluster.KubectlAsync("delete", "deployment", "-n", "private", "borrower", "--cascade=foreground");
        await cluster.WaitAnnouncedAsync(cluster.Nodes.Count - 1, image);
        await cluster.Machines.Upstream.StopAsync();
        try
        {
            // Such a pull shows that the node's agent has noticed the outage.
            await cluster.PullAsync(cluster.Nodes.Count - 1, image.ByDigest, new NetworkCredential("node", "secret"));
            await other.Containerd.RemoveImageAsync(image.ByDigest, Cancellation);
            await scene.ApplySetAsync(SpecOf("owner", secret: ""));
            var held = await scene.WaitForSetAsync(
                status => status is { ObservedGeneration: 2 } and ({ Nodes.Failed: > 0 } or { Images: [{ Nodes: > 0 }] }),
                "the set has pulled");
            held.Images[0].PulledAt.ShouldBeNull();
            (await other.Containerd.ReadImageStatusAsync(image.ByTag, Cancellation)).ShouldBeNull();
        }
        finally
        {
            await cluster.Machines.Upstream.StartAsync(Cancellation);
        }

        await scene.ApplySetAsync(SpecOf("owner", Login));
        await scene.WaitForSetAsync(status => status is { Nodes.Ready: 1, Images: [{ PulledAt: not null }] }, "the secret is the remedy");

        string SpecOf(string app, string secret) => $$"""
            { workloads: { matchLabels: { app: {{app}} } }, nodeSelector: { kubernetes.io/hostname: {{other.Name}} },
              imagePullSecrets: [{{secret}}] }
            """;
    }

    [Fact]
    public async Task A_pod_starts_on_another_node_after_the_registry_has_deleted_its_image()
    {
        await using var scene = await SetScene.StartAsync(shared, "deleted");
        var cluster = scene.Cluster;
        var image = await scene.PublishAsync("team/doomed");
        await scene.DeployAsync("first", cluster.Nodes[0], image.ByDigest);
        await scene.ApplySetAsync("{ workloads: { matchLabels: { app: first } }, copies: 1 }");
        await scene.WaitForSetAsync(
            status => status is { Nodes: { Ready: 1, Pulling: 0 }, Images: [{ PulledAt: not null }] }, "the registry has accepted the set");

        await cluster.Machines.Upstream.DeleteAsync(image, Cancellation);
        await scene.DeployAsync("second", cluster.Nodes[^1], image.ByDigest);

        await scene.WaitForSetAsync(status => status.Images[0].DeletedAt is not null, "the set has checked");
        await cluster.KubectlAsync("wait", "-n", "deleted", "--for=condition=Available", "deployment/second", "--timeout=180s");
    }

    [Fact]
    public async Task Kubelet_sees_exactly_the_wanted_copies_as_pinned_until_the_set_is_deleted()
    {
        await using var scene = await SetScene.StartAsync(shared, "pinned");
        var cluster = scene.Cluster;
        var image = await scene.PublishAsync("team/nightly");
        await scene.ApplySetAsync($$"""{ images: ["{{image.ByTag}}"] }""");
        await scene.WaitForSetAsync(status => status.Nodes.Ready == cluster.Nodes.Count, "every node has the image");

        await scene.ApplySetAsync($$"""{ images: ["{{image.ByTag}}"], copies: 1 }""");
        await WaitForPinsAsync(1);

        await cluster.KubectlAsync("delete", "imageset", "pinned");
        await WaitForPinsAsync(0);

        Task WaitForPinsAsync(int count) => RealCluster.IsTrueAsync(
            async () =>
            {
                var reads = cluster.Nodes.Select(node => node.Containerd.ReadImageStatusAsync(image.ByTag, Cancellation));
                var copies = await Task.WhenAll(reads);
                return copies.Count(copy => copy!.IsPinned) == count;
            },
            $"{count} copies are pinned");
    }

    private static Task<string> LogInAsync(RealCluster cluster, string inNamespace) => cluster.KubectlAsync(
        "create", "secret", "docker-registry", "-n", inNamespace, "login",
        $"--docker-server={UpstreamRegistry.Host}", "--docker-username=node", "--docker-password=secret");
}
