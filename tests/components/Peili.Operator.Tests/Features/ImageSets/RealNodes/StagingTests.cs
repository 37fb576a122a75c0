using System.Text.Json.Nodes;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.ImageSets.RealNodes;

/// <summary>Staging from the ImageSet to the running pod. The first node pulls, and the last one is watched.</summary>
[Collection(nameof(ImageSetCluster))]
public sealed class StagingTests(SharedRealCluster shared)
{
    private const string Secret = "{ name: login }";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Small_pod_does_not_wait_for_the_large_image_of_a_set()
    {
        var (cluster, node) = await PrepareAsync();
        var (large, small) = (await PublishAsync(cluster, "team/large", 100_000_000), await PublishAsync(cluster, "team/small", 1000));
        await cluster.PullAsync(0, large.ByTag);

        // The large image would take ten minutes, from whatever source.
        await node.Machine.LimitReceivingAsync(1_300_000, Cancellation);
        try
        {
            await ApplyAsync(cluster, $$"""
                { apiVersion: peili.dev/v1alpha1, kind: ImageSet, metadata: { name: large }, spec: { images: ["{{large.ByTag}}"] } }
                """);
            await RealCluster.IsTrueAsync(
                () => Task.FromResult(node.Containerd.Content.ReadIngests().Any(ingest => ingest.Total == large.Image.Layers[^1].Size)),
                "the large layer is on its way");

            await RunAsync(cluster, "small", node, small.ByTag);
            await cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/small", "--timeout=180s");
            (await node.Containerd.ReadImageStatusAsync(large.ByTag, Cancellation)).ShouldBeNull();
        }
        finally
        {
            await node.Machine.LimitReceivingAsync(null, Cancellation);
        }

        await cluster.KubectlAsync("wait", "--for=condition=Ready", "imageset/large", "--timeout=300s");
        (await node.Containerd.ReadImageStatusAsync(large.ByTag, Cancellation)).ShouldNotBeNull();
        await RealCluster.IsTrueAsync(
            async () => !(await node.Containerd.RunCtrAsync(["leases", "ls"], Cancellation)).OutputOrThrow("ctr")
                .Contains("peili-stage-", StringComparison.Ordinal),
            "the lease ends with the pull");
        (await node.Containerd.Content.FindProblemsAsync([large.Image.Layers[^1]], Cancellation)).ShouldBeEmpty();
    }

    [Fact]
    public async Task Staged_private_image_of_a_workload_runs_only_with_its_secret()
    {
        var (cluster, node) = await PrepareAsync();
        var image = await PublishAsync(cluster, $"{UpstreamRegistry.PrivateRepositories}app", 5_000_000);
        await cluster.KubectlAsync("apply", "-k", LocalCluster.Checkout.PathOf("config", "workloads"));
        await cluster.KubectlAsync(
            "create", "secret", "docker-registry", "login",
            $"--docker-server={UpstreamRegistry.Host}", "--docker-username=node", "--docker-password=secret");
        await ApplyAsync(cluster, $$"""
            { apiVersion: peili.dev/v1alpha1, kind: ImageSet, metadata: { name: running }, spec: { workloads: { namespaces: [default] } } }
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata: { name: app }
            spec:
              selector: { matchLabels: { app: app } }
              template:
                metadata: { labels: { app: app } }
                spec:
                  nodeName: {{cluster.Nodes[0].Name}}
                  imagePullSecrets: [{{Secret}}]
                  containers: [{ name: main, image: "{{image.ByTag}}" }]
            """);
        await RealCluster.IsTrueAsync(
            async () => node.Containerd.Content.Has(image.Image.Layers[^1]) && await CountStagedAsync(node) == "1", "the image is staged");

        await RunAsync(cluster, "by-tag", node, image.ByTag);
        await RunAsync(cluster, "by-digest", node, image.ByDigest);
        await RunAsync(cluster, "never", node, image.ByTag, pullPolicy: "Never");
        await AreRefusedAsync(cluster, "by-tag", "by-digest", "never");
        (await node.Containerd.ReadImageStatusAsync(image.ByDigest, Cancellation)).ShouldBeNull();

        var received = node.Machine.ReadLinkCounters().Received;
        await RunAsync(cluster, "entitled", node, image.ByTag, Secret);
        await cluster.KubectlAsync("wait", "--for=condition=Ready", "pod/entitled", "--timeout=180s");
        (node.Machine.ReadLinkCounters().Received - received).ShouldBeLessThan(image.Image.Layers[^1].Size);

        // Only a kubelet with KubeletEnsureSecretPulledImages protects an image that it has pulled.
        if (KubernetesCluster.Release.HasImageVolumes)
        {
            await RunAsync(cluster, "afterwards", node, image.ByTag);
            await AreRefusedAsync(cluster, "afterwards", "by-tag", "by-digest", "never");
        }
    }

    private static async Task AreRefusedAsync(RealCluster cluster, params string[] pods)
    {
        string[] states = [];
        await RealCluster.IsTrueAsync(
            async () =>
            {
                var listed = await cluster.KubectlAsync(
                    ["get", "pods", .. pods, "--no-headers", "-o", "custom-columns=:.status.containerStatuses[0].state"]);
                states = listed.Split('\n', StringSplitOptions.RemoveEmptyEntries);
                states.ShouldAllBe(state => !state.Contains("map[running", StringComparison.Ordinal));
                return states.Count(state => state.Contains("reason:ErrImage", StringComparison.Ordinal)
                    || state.Contains("reason:ImagePullBackOff", StringComparison.Ordinal)) == pods.Length;
            },
            $"{string.Join(", ", pods)} cannot get the image");
    }

    private static async Task<string> CountStagedAsync(KubernetesNode node)
    {
        using var client = node.Machine.CreateHttpClient();
        return (await client.GetStringAsync(new Uri($"http://{AgentProcess.OperationsEndpoint}/metrics"), Cancellation)).Split('\n')
            .Single(line => line.StartsWith("peili_agent_staging_images{state=\"staged\"}", StringComparison.Ordinal)).Split(' ')[1];
    }

    private static Task<PushedImage> PublishAsync(RealCluster cluster, string repository, long size)
    {
        var recipe = ImageRecipe.OneLayer(seed: (int)size, size) with
        {
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "sleep", "infinity"],
        };
        return cluster.Machines.PublishAsync(recipe, repository, "v1", Cancellation);
    }

    private static Task RunAsync(
        RealCluster cluster, string name, KubernetesNode node, string image, string secret = "", string pullPolicy = "IfNotPresent") =>
        ApplyAsync(cluster, $$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: {{name}} }
            spec:
              nodeName: {{node.Name}}
              imagePullSecrets: [{{secret}}]
              containers: [{ name: main, image: "{{image}}", imagePullPolicy: {{pullPolicy}} }]
            """);

    // The comment keeps kubectl from reading a flow mapping as JSON.
    private static async Task ApplyAsync(RealCluster cluster, string yaml) =>
        (await cluster.Kubernetes.KubectlAsync(["apply", "-f", "-"], $"# YAML\n{yaml}", Cancellation)).OutputOrThrow("kubectl apply");

    private async Task<(RealCluster Cluster, KubernetesNode Node)> PrepareAsync()
    {
        // The disk of this machine may be full to any degree.
        var cluster = await shared.GetAsync(new() { ["keepLayers"] = new JsonObject { ["releasePercent"] = 100 } });
        await RealCluster.IsTrueAsync(
            async () => await cluster.KubectlAsync("get", "nodemirrorstatus", "-o", "jsonpath={.items[*].status.overlay.alive}") == "3 3 3",
            "the agents have joined");
        return (cluster, cluster.Nodes[^1]);
    }
}
