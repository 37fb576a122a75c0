using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.ImageSets.RealNodes;

/// <summary>A namespace with workloads and one ImageSet, both of the same name, on a shared cluster.</summary>
internal sealed class SetScene(RealCluster cluster, string name) : IAsyncDisposable
{
    public RealCluster Cluster => cluster;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<SetScene> StartAsync(SharedRealCluster shared, string name)
    {
        // The disk of this machine may be full to any degree.
        var cluster = await shared.GetAsync(new() { ["keepLayers"] = new JsonObject { ["releasePercent"] = 100 } });
        await cluster.KubectlAsync("delete", "imageset", "--all");
        await cluster.KubectlAsync("apply", "-k", LocalCluster.Checkout.PathOf("config", "workloads"));
        await cluster.KubectlAsync("create", "namespace", name);
        await RealCluster.IsTrueAsync(
            async () => (await cluster.KubectlAsync("get", "serviceaccounts", "-n", name, "-o", "name")).Length > 0, "pods are admitted");
        return new SetScene(cluster, name);
    }

    /// <summary>Publishes an image that runs until it is stopped.</summary>
    public Task<PushedImage> PublishAsync(string repository, long size = 1000)
    {
        var recipe = ImageRecipe.OneLayer(seed: repository.Sum(character => character), size) with
        {
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "sleep", "infinity"],
        };
        return cluster.Machines.PublishAsync(recipe, repository, "v1", Cancellation);
    }

    public Task ApplySetAsync(string spec) =>
        ApplyAsync($$"""{ apiVersion: peili.dev/v1alpha1, kind: ImageSet, metadata: { name: {{name}} }, spec: {{spec}} }""");

    /// <summary>Creates a Deployment with one pod. The set can select it by the label <c>app</c>.</summary>
    public Task DeployAsync(string app, KubernetesNode node, string image, string secret = "") => ApplyAsync($$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: {{app}}, namespace: {{name}}, labels: { app: {{app}} } }
        spec:
          selector: { matchLabels: { app: {{app}} } }
          template:
            metadata: { labels: { app: {{app}} } }
            spec:
              nodeName: {{node.Name}}
              terminationGracePeriodSeconds: 0
              imagePullSecrets: [{{secret}}]
              containers: [{ name: main, image: "{{image}}" }]
        """);

    /// <summary>Waits until the pod of a Deployment runs or has failed to pull, and returns true if it runs.</summary>
    public async Task<bool> StartsAsync(string app)
    {
        var state = "";
        await RealCluster.IsTrueAsync(
            async () =>
            {
                state = await cluster.KubectlAsync("get", "pods", "-n", name, "-l", $"app={app}", "-o", "jsonpath={..state}");
                return state.Contains("\"running\"", StringComparison.Ordinal) || state.Contains("ImagePull", StringComparison.Ordinal);
            },
            $"{app} runs or fails");
        return state.Contains("\"running\"", StringComparison.Ordinal);
    }

    public async Task<ImageSetStatus> WaitForSetAsync(Func<ImageSetStatus, bool> condition, string what)
    {
        var json = "";
        var status = new ImageSetStatus();
        try
        {
            await RealCluster.IsTrueAsync(ReadAsync, what);
        }
        catch (ShouldAssertException)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{json}\n{await cluster.DescribeAsync()}");
            throw;
        }

        return status;

        async Task<bool> ReadAsync()
        {
            json = await cluster.KubectlAsync("get", "imageset", name, "-o", "json");
            status = JsonSerializer.Deserialize(json, CrdJson.Default.ImageSet)?.Status ?? new ImageSetStatus();
            return condition(status);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await cluster.KubectlAsync("delete", "imageset", name, "--ignore-not-found");
        await cluster.KubectlAsync("delete", "namespace", name, "--wait=false");
    }

    // The comment keeps kubectl from reading a flow mapping as JSON.
    private async Task ApplyAsync(string yaml) =>
        (await cluster.Kubernetes.KubectlAsync(["apply", "-f", "-"], $"# YAML\n{yaml}", Cancellation)).OutputOrThrow("kubectl apply");
}
