using System.Globalization;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Operator.Common;

namespace Peili.Bench.NewNodes;

/// <summary>A Kubernetes that nodes join one at a time. All results are seconds since the creation of the Node.</summary>
internal sealed class NewNodeCluster(KubernetesCluster cluster, NodeWatch watch, CancellationToken cancellationToken)
{
    private const string Registry = $"{UpstreamRegistry.Host}/peili";
    private const int MaxProbes = 20;

    private static readonly Poll s_poll = new(TimeSpan.FromMinutes(3), TimeSpan.FromMilliseconds(20));

    /// <summary>Small images that the first node has.</summary>
    private readonly List<PushedImage> _probes = [];

    public static KubernetesNodeOptions InPool(string pool) => new() { Labels = new Dictionary<string, string> { ["pool"] = pool } };

    /// <summary>Installs Peili for the pool <c>peili</c>, and the control's DaemonSet for the pool <c>plain</c>.</summary>
    public async Task PrepareAsync(bool fromRegistry)
    {
        var version = OperatorVersion.Current.Split('+')[0];
        var images = await PackedImages.PackAsync(cancellationToken);
        if (images.WhyNot is { } reason)
        {
            throw new InvalidOperationException(reason);
        }

        await images.PushAsync(cluster.ControlPlaneMachine, Registry, version, cancellationToken);
        var source = fromRegistry ? $"--registry={Registry}" : $"--images={Path.GetDirectoryName(images.Archives[0])}";
        (await cluster.PluginAsync(["install", source], cancellationToken)).OutputOrThrow("kubectl peili install");
        await KubectlAsync("patch", "registrymirror", "default", "--type=merge", "-p", """{"spec":{"nodeSelector":{"pool":"peili"}}}""");
        for (var seed = 1; seed <= MaxProbes; seed++)
        {
            var probe = await cluster.Machines.PublishAsync(ImageRecipe.OneLayer(seed, 10_000), $"probe{seed}", "1", cancellationToken);
            await PullAsync(cluster.Nodes[0], probe);
            _probes.Add(probe);
        }

        var control = $$"""
            apiVersion: apps/v1
            kind: DaemonSet
            metadata: { name: control }
            spec:
              selector: { matchLabels: { app: control } }
              template:
                metadata: { labels: { app: control } }
                spec:
                  hostNetwork: true
                  automountServiceAccountToken: false
                  nodeSelector: { pool: plain }
                  tolerations: [{ operator: Exists }]
                  volumes: [{ name: shell, hostPath: { path: "{{KubernetesCluster.Busybox}}" } }]
                  containers:
                  - name: main
                    image: {{Registry}}/peili-agent:{{version}}
                    command: [/busybox, sh, -c, "echo running; exec /busybox sleep infinity"]
                    volumeMounts: [{ name: shell, mountPath: /busybox }]
            """;
        (await cluster.KubectlAsync(["apply", "-f", "-"], control, cancellationToken)).OutputOrThrow("kubectl apply");
    }

    /// <summary>Returns when the control's container ran on a new node.</summary>
    public async Task<double> MeasureControlAsync()
    {
        var node = await cluster.AddNodeAsync(InPool("plain"), cancellationToken);

        // kubectl would take the processor from the node, so this reads the container's log file.
        var logs = Path.Combine(node.Directory, "var/log/pods");
        await WaitAsync(() => ReadFirstLine() is not null, "the control runs");
        var seconds = SinceCreation(node, DateTimeOffset.Parse(ReadFirstLine()!.Split(' ')[0], CultureInfo.InvariantCulture));
        await cluster.RemoveNodeAsync(node, cancellationToken);
        return seconds;

        string? ReadFirstLine() => Directory.EnumerateDirectories(logs, "default_control-*")
            .SelectMany(pod => Directory.EnumerateFiles(pod, "0.log", SearchOption.AllDirectories))
            .SelectMany(File.ReadLines).FirstOrDefault();
    }

    /// <summary>Returns when the first pull that a peer served began on a new node, and when its startup taint went.</summary>
    public async Task<(double Served, double Untainted)> MeasureMirrorAsync()
    {
        var probing = ProbeAsync();
        var joining = cluster.AddNodeAsync(InPool("peili") with { Taints = [$"{NodeWatch.Taint}=:NoSchedule"] }, cancellationToken);
        await Task.WhenAll(joining, probing);
        var node = await joining;
        await WaitAsync(() => watch.Untainted.ContainsKey(node.Name), "the taint goes");
        var served = SinceCreation(node, await probing);

        // The node stays: a dead member would slow the next one's lookups.
        await KubectlAsync("wait", "--for=condition=Ready", "pods", "-n", "peili-system", "-l", "peili.dev/flavor", "--timeout=3m");
        return (served, SinceCreation(node, watch.Untainted[node.Name]));
    }

    /// <summary>Pulls on the next node from the moment that it has a hosts file, until a pull takes no blob from the registry.</summary>
    private async Task<DateTimeOffset> ProbeAsync()
    {
        var known = cluster.Nodes.Count;
        await WaitAsync(() => cluster.Nodes.Count > known, "the machine starts");
        var node = cluster.Nodes[^1];
        await WaitAsync(() => File.Exists(Path.Combine(node.Containerd.HostsDirectory, "_default", "hosts.toml")), "the agent starts");
        foreach (var (index, probe) in _probes.Index())
        {
            await Task.Delay(index * TimeSpan.FromMilliseconds(50), cancellationToken);
            var start = DateTimeOffset.UtcNow;
            await PullAsync(node, probe);
            var requests = await cluster.Machines.Upstream.ReadRequestsAsync(cancellationToken);
            if (!requests.Any(request => request.IsBlobDownload && request.EndedAt >= start))
            {
                return start;
            }
        }

        throw new InvalidOperationException($"no peer has served {node.Name}");
    }

    private double SinceCreation(KubernetesNode node, DateTimeOffset time) => (time - watch.Created[node.Name]).TotalSeconds;

    private async Task PullAsync(KubernetesNode node, PushedImage image)
    {
        if ((await node.Containerd.PullAsync(image.ByTag, cancellationToken: cancellationToken)).Error is { } error)
        {
            throw new InvalidOperationException($"the pull of {image.ByTag} on {node.Name}: {error}");
        }
    }

    private Task WaitAsync(Func<bool> condition, string what) =>
        s_poll.UntilAsync(() => Task.FromResult(condition()), () => what, cancellationToken);

    private async Task KubectlAsync(params string[] arguments) =>
        (await cluster.KubectlAsync(arguments, cancellationToken)).OutputOrThrow($"kubectl {string.Join(' ', arguments)}");
}
