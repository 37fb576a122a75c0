using System.Text.Json.Nodes;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Processes;
using Peili.LocalCluster.Upstream;

namespace Peili.LocalCluster.Kubernetes;

/// <summary>What an administrator prepares so that new nodes start from their peers.</summary>
/// <param name="AgentImage">The agent's image in the upstream registry, by digest.</param>
/// <param name="SandboxImage">The sandbox image there, by digest.</param>
public sealed record BootstrapSetup(string AgentImage, string SandboxImage)
{
    /// <summary>Pushes the agent's image that the first node has imported, and a sandbox image, which that node then pulls.</summary>
    public static async Task<BootstrapSetup> PublishAsync(KubernetesCluster cluster, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        const string Agent = $"{UpstreamRegistry.Host}/peili/agent";
        var containerd = cluster.Nodes[0].Containerd;
        var imported = (await containerd.RunCtrAsync(["images", "list"], cancellationToken)).OutputOrThrow("ctr images list").Split('\n')
            .First(line => line.Contains("/peili-agent:", StringComparison.Ordinal)).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        (await containerd.RunCtrAsync(["images", "push", "--plain-http", $"{Agent}:1", imported[0]], cancellationToken))
            .OutputOrThrow("ctr images push");

        var recipe = new ImageRecipe
        {
            Seed = 1,
            Layers = [new LayerRecipe(1000)],
            Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
            Command = ["/bin/busybox", "sleep", "infinity"],
        };
        var sandbox = await cluster.Machines.PublishAsync(recipe, "pause", "1", cancellationToken);
        return (await containerd.PullAsync(sandbox.ByTag, cancellationToken: cancellationToken)).Error is { } error
            ? throw new InvalidOperationException($"the pull of {sandbox.ByTag}: {error}")
            : new BootstrapSetup($"{Agent}@{imported[2]}", sandbox.ByDigest);
    }

    /// <summary>Returns what <c>kubectl peili bootstrap</c> prints for the nodes of a cluster.</summary>
    public static Task<CommandResult> PrintUserDataAsync(KubernetesCluster cluster, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        string[] arguments = ["bootstrap", "--flavor", "kubeadm", "--kubeconfig", cluster.KubeConfig];
        return Command.RunAsync(Path.Combine(Checkout.Programs, "kubectl-peili"), arguments, "", cancellationToken);
    }

    /// <summary>The fields of a RegistryMirror's spec.</summary>
    public JsonObject SpecFor(string address) => new()
    {
        ["agent"] = new JsonObject { ["image"] = AgentImage },
        ["bootstrap"] = new JsonObject { ["address"] = address, ["sandboxImage"] = SandboxImage },
    };
}
