using System.Text.Json.Nodes;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Kubernetes.Rest;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Features.LoadedImages.Drains;
using Peili.Operator.Mirror.RegistryMirrors;
using Peili.Operator.Simulation;
using Peili.Operator.Tests.Support;

namespace Peili.Operator.Tests.Settings;

/// <summary>An installation on which fields have an effect: two flavors, a node to repair, an ImageSet and a loaded image.</summary>
internal sealed class SettingsScene(OperatorScene scene) : IAsyncDisposable
{
    private const string Image = "registry.test/app:1";

    private static readonly Poll s_poll = new(TimeSpan.FromSeconds(60), TimeSpan.FromMilliseconds(10));
    private static readonly string s_workloadRole = Checkout.PathOf("config", "workloads");

    private readonly ApiObjects _api = new(new HttpClient { BaseAddress = scene.Api.Address });
    private readonly SimulatedKubelets _kubelets = new(scene.Client, scene.Agents);

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Creates everything, and returns the snapshot of the new installation.</summary>
    public async Task<string[]> InstallAsync()
    {
        await scene.StopOperatorAsync();
        await scene.KubectlAsync("apply", "-k", s_workloadRole);
        await CreateAsync("deployment", "web", "-n", "default", "--image=registry.test/web:1");
        await CreateAsync(
            "secret", "generic", "login", "-n", OperatorScene.Namespace,
            "--from-literal=username=jane", "--from-literal=password=word", "--from-literal=ca.crt=text");
        await AddNodesAsync();
        await scene.StartOperatorAsync(options => options with { WritesPerSecond = 1000 });
        await scene.ApplyAsync("default", new JsonObject { ["loadedImages"] = new JsonObject { ["drainTimeout"] = "24h" } });
        await scene.NodeIsReadyAsync("a");
        await scene.ApplyAsync("fallback", new JsonObject { ["priority"] = -1, ["nodeSelector"] = new JsonObject { ["pool"] = "two" } });
        await AddImagesAsync();

        string[] expected =
        [
            "imagesets/default.nodes.ready: 3 (1x)", "registrymirrors/default.nodes.compatible: 2 (1x)",
            "registrymirrors/default.nodes.needsConfiguration: 1 (1x)", "pods/peili-guard (2x)", "pods (2x)",
            "poddisruptionbudgets/peili-copies.spec.minAvailable: 1 (1x)",
        ];
        await WaitAsync("the installation", lines => expected.Except(lines));
        await scene.AdvanceAsync(seconds: 40);
        return await WaitAsync("the installation", lines => expected.Except(lines));
    }

    /// <summary>Lets time pass until a snapshot has no faults, and returns it.</summary>
    public async Task<string[]> WaitAsync(string step, Func<string[], IEnumerable<string>> findFaults)
    {
        string[] lines = [];
        await s_poll.TryUntilAsync(
            async () =>
            {
                await scene.AdvanceAsync(seconds: 1);
                await SimulatePodsAsync();
                lines = await ClusterSnapshot.ReadAsync(_api, scene.Agents.All, Cancellation);
                return !findFaults(lines).Any();
            },
            Cancellation);
        string.Join('\n', findFaults(lines)).ShouldBeEmpty(step);
        return lines;
    }

    public async ValueTask DisposeAsync()
    {
        await _kubelets.DisposeAsync();
        await scene.StopOperatorAsync();
        await _api.DeleteAllAsync("apis/peili.dev/v1alpha1/loadedimages");
        await _api.DeleteAllAsync($"apis/policy/v1/namespaces/{OperatorScene.Namespace}/poddisruptionbudgets");
        await _api.DeleteAllAsync($"api/v1/namespaces/{OperatorScene.Namespace}/pods");
        await scene.KubectlAsync("delete", "deployment", "web", "-n", "default", "--ignore-not-found");
        await scene.KubectlAsync("delete", "-k", s_workloadRole, "--ignore-not-found");
        _api.Dispose();
    }

    /// <summary>kubectl's generators would send protobuf, and the scene's API takes only JSON.</summary>
    private async Task CreateAsync(params string[] arguments)
    {
        var manifest = await scene.KubectlAsync(["create", .. arguments, "--dry-run=client", "-o", "json"]);
        await scene.FeedKubectlAsync(manifest, "create", "--validate=false", "-f", "-");
    }

    private async Task AddNodesAsync()
    {
        await scene.AddNodeAsync("a", isTainted: true, labels: ("pool", "one"));
        await scene.AddNodeAsync("b", kubelet: "v1.30.0+k3s1", labels: ("pool", "two"));
        var unconfigured = await scene.AddNodeAsync("c");
        unconfigured.Verdict = "NeedsConfiguration";
        await scene.KubectlAsync("taint", "node", "a", "team=a:PreferNoSchedule");
        foreach (var agent in scene.Agents.All)
        {
            agent.Loading = new LoadingStatus();
        }
    }

    private async Task AddImagesAsync()
    {
        _kubelets.Registry[Image] = '1';
        _kubelets.Registry["registry.test/other:1"] = '2';
        var set = new ImageSet { Metadata = new() { Name = "default" }, Spec = new ImageSetSpec { Images = [Image] } };
        await scene.Client.CreateAsync(CrdKinds.ImageSet, set, Cancellation);

        var content = new LoadedContent
        {
            Digest = $"sha256:{1:x64}",
            MediaType = "application/vnd.oci.image.manifest.v1+json",
            TargetSize = 100,
            Size = 100,
            Platforms = ["linux/amd64"],
        };
        var loaded = LoadedImage.Of("local.peili.invalid/app:1");
        loaded = loaded with { Spec = loaded.Spec with { Content = content, Copies = 2 } };
        await scene.Client.CreateAsync(CrdKinds.LoadedImage, loaded, Cancellation);
    }

    /// <summary>As kubelets would, starts guards, completes remediations, and removes deleted pods.</summary>
    private async Task SimulatePodsAsync()
    {
        var pods = await scene.Client.ListAsync(Kinds.Pod, new ListOptions { Namespace = OperatorScene.Namespace }, Cancellation);
        foreach (var pod in pods.Items)
        {
            if (pod.Metadata.DeletionTimestamp is not null)
            {
                // The API server deletes a pod that has ended without a grace period.
                await scene.EndPodAsync(pod.Key.Name, "Succeeded", exitCode: 0);
                await scene.Client.DeleteAsync(Kinds.Pod, pod.Key, Cancellation);
            }
            else if (GuardPod.IsGuard(pod) && !pod.IsReady)
            {
                var running = JsonNode.Parse("""{"status":{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}}""")!;
                await scene.Client.PatchAsync(Kinds.Pod, pod.Key, Patch.Merge(running.AsObject()), Cancellation, "status");
            }
            else if (pod.Key.Name == Remediation.PodNameOf("c"))
            {
                await scene.EndPodAsync(pod.Key.Name, "Succeeded", exitCode: 0, message: "");
            }
        }
    }
}
