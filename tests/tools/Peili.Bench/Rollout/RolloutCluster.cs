using System.Globalization;
using System.Text.Json.Nodes;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;

namespace Peili.Bench.Rollout;

/// <summary>A Kubernetes with one DaemonSet, and the times of its pods.</summary>
internal sealed class RolloutCluster(KubernetesCluster cluster, CancellationToken cancellationToken)
{
    private const string Names = "--output=jsonpath={.items[*].metadata.name}";
    private const string Timeout = "--timeout=10m";

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(10);

    /// <summary>Makes an image run a shell that logs a line. Only that line has the time of the start in less than whole seconds.</summary>
    public static ImageRecipe Runnable(ImageRecipe recipe) => recipe with
    {
        Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
        Command = ["/bin/busybox", "sh", "-c", "echo running; exec /bin/busybox sleep infinity"],
    };

    /// <summary>Creates the DaemonSet's pull secret.</summary>
    public Task LogInAsync() => KubectlAsync(
        "create", "secret", "docker-registry", "login",
        $"--docker-server={UpstreamRegistry.Host}", "--docker-username=node", "--docker-password=secret");

    public async Task InstallPeiliAsync()
    {
        var images = await PackedImages.PackAsync(cancellationToken);
        foreach (var archive in images.WhyNot is { } reason ? throw new InvalidOperationException(reason) : images.Archives)
        {
            await cluster.ImportAsync(archive, cancellationToken);
        }

        await KubectlAsync("apply", "-k", Checkout.PathOf("config", KubernetesCluster.Release.Manifests));
        await KubectlAsync("apply", "-k", Checkout.PathOf("config", "workloads"));
        await KubectlAsync("wait", "--for=condition=Established", "crd", "--all", Timeout);

        // The disk of this machine may be full to any degree.
        await ApplyAsync("""
            apiVersion: peili.dev/v1alpha1
            kind: RegistryMirror
            metadata: { name: default }
            spec: { keepLayers: { releasePercent: 100 } }
            """);
        await KubectlAsync("wait", "--for=condition=Ready", "registrymirror/default", Timeout);
        var everybody = string.Join(' ', cluster.Nodes.Select(_ => cluster.Nodes.Count));
        await WaitAsync(
            async () => await KubectlAsync("get", "nodemirrorstatus", "-o", "jsonpath={.items[*].status.overlay.alive}") == everybody,
            "the agents have joined");
    }

    /// <summary>Creates an ImageSet for the DaemonSet. It has no pull secret, so the image stays staged until its pod pulls.</summary>
    public async Task EnableStagingAsync()
    {
        await ApplyAsync(
            "{ apiVersion: peili.dev/v1alpha1, kind: ImageSet, metadata: { name: app }, spec: { workloads: { namespaces: [default] } } }");
        await KubectlAsync("wait", "--for=condition=Ready", "imageset/app", Timeout);
    }

    public Task DisableStagingAsync() => KubectlAsync("delete", "imageset", "app");

    /// <summary>Sets the DaemonSet's image. Pods are replaced one at a time, or else only when they are deleted.</summary>
    public Task SetImageAsync(PushedImage image, int minReadySeconds = 0, bool rolls = true) => ApplyAsync(string.Create(
        CultureInfo.InvariantCulture,
        $$"""
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: { name: app }
        spec:
          minReadySeconds: {{minReadySeconds}}
          updateStrategy: {{(rolls ? "{ type: RollingUpdate }" : "{ type: OnDelete, rollingUpdate: null }")}}
          selector: { matchLabels: { app: app } }
          template:
            metadata: { labels: { app: app } }
            spec:
              terminationGracePeriodSeconds: 1
              imagePullSecrets: [{ name: login }]
              containers: [{ name: main, image: "{{image.ByTag}}" }]
        """));

    public Task WaitForRolloutAsync() => KubectlAsync("rollout", "status", "daemonset/app", Timeout);

    /// <summary>Removes an image that no pod uses from all nodes, with its snapshots and its unwritten data.</summary>
    public async Task RemoveImageAsync(PushedImage image)
    {
        foreach (var node in cluster.Nodes)
        {
            await WaitAsync(
                async () => !(await node.Containerd.RunCtrAsync(["containers", "ls"], cancellationToken)).OutputOrThrow("ctr containers ls")
                    .Contains(image.ByTag, StringComparison.Ordinal),
                $"{node.Name} has no container of {image.ByTag}");
            await node.Containerd.RemoveImageAsync(image.ByTag, cancellationToken);
        }

        await SyncAsync();
    }

    public async Task SyncAsync() => (await cluster.Nodes[0].Machine.RunAsync("sync", [], cancellationToken)).OutputOrThrow("sync");

    /// <summary>Returns the seconds from scheduled to running of the DaemonSet's pods, in the order of their rollout.</summary>
    public async Task<IReadOnlyList<double>> ReadStartsAsync()
    {
        var pods = await KubectlAsync("get", "pods", "-l", "app=app", "--sort-by=.metadata.creationTimestamp", Names);
        return await Task.WhenAll(pods.Split(' ').Select(ReadStartAsync));
    }

    /// <summary>Deletes the DaemonSet's pod on a node, and returns the seconds from scheduled to running of its successor.</summary>
    public async Task<double> ReplacePodAsync(KubernetesNode node)
    {
        string[] pods = ["pods", "-l", "app=app", $"--field-selector=spec.nodeName={node.Name}"];
        await KubectlAsync(["delete", .. pods, Timeout]);
        var name = "";
        await WaitAsync(async () => (name = await KubectlAsync(["get", .. pods, Names])) != "", "a new pod");
        return await ReadStartAsync(name);
    }

    /// <summary>Runs a pod on a node, and returns the seconds from scheduled to running.</summary>
    public async Task<double> RunPodAsync(KubernetesNode node, PushedImage image)
    {
        await ApplyAsync($$"""
            apiVersion: v1
            kind: Pod
            metadata: { name: {{image.Tag}} }
            spec:
              nodeSelector: { kubernetes.io/hostname: {{node.Name}} }
              containers: [{ name: main, image: "{{image.ByTag}}" }]
            """);
        return await ReadStartAsync(image.Tag);
    }

    /// <summary>Returns the value of one series of a node's agent.</summary>
    public async Task<double> ReadMetricAsync(KubernetesNode node, string series)
    {
        using var client = node.Machine.CreateHttpClient();
        var text = await client.GetStringAsync(new Uri($"http://{AgentProcess.OperationsEndpoint}/metrics"), cancellationToken);
        var line = text.Split('\n').Single(line => line.StartsWith(series, StringComparison.Ordinal));
        return double.Parse(line.Split(' ')[1], CultureInfo.InvariantCulture);
    }

    /// <exception cref="TimeoutException">The condition did not become true.</exception>
    public Task WaitAsync(Func<Task<bool>> condition, string what) =>
        new Poll(s_patience, TimeSpan.FromMilliseconds(250)).UntilAsync(condition, () => what, cancellationToken);

    private async Task<double> ReadStartAsync(string pod)
    {
        await KubectlAsync("wait", "--for=condition=Ready", $"pod/{pod}", Timeout);
        var (log, events) = ("", new JsonArray());
        await WaitAsync(async () => (log = await KubectlAsync("logs", "--timestamps", pod)) != "", $"{pod} logs its start");
        string[] scheduled = ["get", "events", $"--field-selector=reason=Scheduled,involvedObject.name={pod}", "-o", "json"];
        await WaitAsync(async () => (events = JsonNode.Parse(await KubectlAsync(scheduled))!["items"]!.AsArray()).Count > 0, "its event");
        var at = (string?)events[0]!["eventTime"] ?? throw new InvalidOperationException($"the event of {pod} has only whole seconds");
        return (Parse(log.Split(' ')[0]) - Parse(at)).TotalSeconds;

        static DateTimeOffset Parse(string time) => DateTimeOffset.Parse(time, CultureInfo.InvariantCulture);
    }

    // The comment keeps kubectl from reading a flow mapping as JSON.
    private async Task ApplyAsync(string yaml) =>
        (await cluster.KubectlAsync(["apply", "-f", "-"], $"# YAML\n{yaml}", cancellationToken)).OutputOrThrow("kubectl apply");

    private async Task<string> KubectlAsync(params string[] arguments) =>
        (await cluster.KubectlAsync(arguments, cancellationToken)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");
}
