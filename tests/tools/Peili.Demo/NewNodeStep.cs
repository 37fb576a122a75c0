using System.Diagnostics;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Upstream;
using Peili.Reporting;

namespace Peili.Demo;

/// <summary>A node with an empty containerd joins while upstream is off.</summary>
internal sealed class NewNodeStep(KubernetesCluster cluster, Kubectl kubectl, Screen screen, Promises promises)
{
    private string? _userData;

    /// <summary>Sets <c>spec.bootstrap</c> and gets the user data. Upstream must be on.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        var first = cluster.Nodes[0];
        screen.Step($"for new nodes, spec.bootstrap gets the address of {first.Name}, and both images get their digests");
        var spec = (await BootstrapSetup.PublishAsync(cluster, cancellationToken)).SpecFor($"{first.Machine.Address}");
        await kubectl.ReadAsync($$"""patch registrymirror default --type=merge -p {"spec":{{spec.ToJsonString()}}}""", cancellationToken);
        await kubectl.RunAsync("wait --for=condition=Ready registrymirror/default --timeout=300s", cancellationToken);
        await kubectl.ReadAsync("rollout status -n peili-system daemonset --timeout=300s", cancellationToken);
        const string ReadComplete = "get registrymirror default -o jsonpath={.status.bootstrap.complete}";
        await new Poll(TimeSpan.FromMinutes(5), TimeSpan.FromSeconds(1)).UntilAsync(
            async () => await kubectl.ReadAsync(ReadComplete, cancellationToken) == "true",
            () => "an agent has all layers of both images",
            cancellationToken);
        screen.Step("kubectl peili bootstrap --flavor kubeadm");
        _userData = (await BootstrapSetup.PrintUserDataAsync(cluster, cancellationToken)).OutputOrThrow("kubectl peili bootstrap");
    }

    /// <summary>Adds the node, and runs a pod on it with an image that another node holds.</summary>
    public async Task JoinAsync(PushedImage image, CancellationToken cancellationToken)
    {
        screen.Step("a new node joins with that script as its user data; it has no agent, and no image at all");
        var start = Stopwatch.GetTimestamp();
        var node = await cluster.AddNodeAsync(
            new KubernetesNodeOptions { UserData = _userData, Taints = [$"{MirrorRollout.Taint}=:NoSchedule"] }, cancellationToken);
        var pod = await new DemoPod(kubectl, $"shop-{node.Name}", node.Name, image.ByTag).StartAsync(cancellationToken);
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        promises.Check($"{node.Name} ran a pod {seconds:0} s after it was switched on", pod.Error is { } error ? [error] : []);

        var hosts = Path.Combine(node.Containerd.HostsDirectory, UpstreamRegistry.Host, "hosts.toml");
        var hasEntry = (await File.ReadAllTextAsync(hosts, cancellationToken)).Contains("peili: bootstrap", StringComparison.Ordinal);
        promises.Check($"the agent of {node.Name} removed the bootstrap address", hasEntry ? [$"it is still in {hosts}"] : []);
    }
}
