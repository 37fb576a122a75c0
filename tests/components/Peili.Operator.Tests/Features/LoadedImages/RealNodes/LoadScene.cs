using System.Text.Json;
using Peili.Crds;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;
using Peili.Operator.Tests.Features.ImageSets.RealNodes;
using Peili.Operator.Tests.RealNodes;

namespace Peili.Operator.Tests.Features.LoadedImages.RealNodes;

/// <summary>Archives, loaded images and their pods on a shared cluster.</summary>
internal sealed class LoadScene(SetScene scene, string space) : IAsyncDisposable
{
    public RealCluster Cluster => scene.Cluster;

    /// <summary>A loaded name of this test.</summary>
    public string Name => $"local.peili.invalid/{space}:dev";

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public static async Task<LoadScene> StartAsync(SharedRealCluster shared, string space) =>
        new(await SetScene.StartAsync(shared, space), space);

    /// <summary>An image that exits at once with success. Those with the same seed share their first layers.</summary>
    public static ImageRecipe Recipe(int seed, params long[] layers) => new()
    {
        Seed = seed,
        Layers = [.. layers.Select(size => new LayerRecipe(size))],
        Files = [new ImageFile("bin/busybox", KubernetesCluster.Busybox)],
        Command = ["/bin/busybox", "echo", $"{layers.Length} layers"],
    };

    public string PathOf(string file) => Path.Combine(Cluster.Machines.Directory, $"{space}-{file}");

    public async Task<string> WriteArchiveAsync(ImageRecipe recipe, string? name = null)
    {
        var path = PathOf($"{Guid.NewGuid():N}.tar");
        await (await Cluster.Machines.BuildAsync(recipe, Cancellation)).WriteOciArchiveAsync(path, name ?? Name, Cancellation);
        return path;
    }

    /// <summary>Runs the plugin, checks its exit status, and returns both outputs.</summary>
    public async Task<string> PluginAsync(int status, params string[] arguments)
    {
        var result = await Cluster.PluginAsync(arguments);
        var output = result.Output + result.Error;
        result.ExitCode.ShouldBe(status, result.ExitCode == status ? "" : $"{output}\n{await Cluster.DescribeAsync()}");
        return output;
    }

    /// <summary>Runs a shell command that finds kubectl, the plugin and the cluster.</summary>
    public Task<CommandResult> ShellAsync(string script) => Command.RunAsync(
        "env",
        [
            $"KUBECONFIG={Cluster.Kubernetes.KubeConfig}",
            $"PATH={LocalCluster.Checkout.Programs}:{Environment.GetEnvironmentVariable("PATH")}",
            "bash", "-ec", script,
        ],
        "",
        Cancellation);

    public async Task<LoadedImage> ReadAsync(string? name = null) => JsonSerializer.Deserialize(
        await Cluster.KubectlAsync("get", "loadedimage", LoadedImageNames.ObjectNameOf(name ?? Name), "-o", "json"),
        CrdJson.Default.LoadedImage)!;

    /// <summary>Runs a pod to its end, and returns its output.</summary>
    public async Task<string> RunPodAsync(KubernetesNode node, string policy, string? name = null)
    {
        var pod = $"p{Guid.NewGuid():N}";
        await Cluster.KubectlAsync(
            "run", pod, "-n", space, "--restart=Never", $"--image={name ?? Name}", $"--image-pull-policy={policy}",
            $$$"""--overrides={"apiVersion":"v1","spec":{"nodeName":"{{{node.Name}}}"}}""");
        var state = "";
        await RealCluster.IsTrueAsync(
            async () =>
            {
                state = await Cluster.KubectlAsync("get", "pod", pod, "-n", space, "-o", "jsonpath={..state}");
                return state.Contains("terminated", StringComparison.Ordinal) || state.Contains("Err", StringComparison.Ordinal)
                    || state.Contains("BackOff", StringComparison.Ordinal);
            },
            $"{pod} ends or fails");
        state.ShouldContain("Completed");
        return (await Cluster.KubectlAsync("logs", pod, "-n", space)).Trim();
    }

    public Task DeployAsync(string app, KubernetesNode node) => scene.DeployAsync(app, node, Name);

    public static async Task<string> CtrAsync(KubernetesNode node, params string[] arguments) =>
        (await node.Containerd.RunCtrAsync(arguments, Cancellation)).OutputOrThrow("ctr");

    /// <summary>Waits until no node has a name, a pin, a lease or an unfinished write of a loaded image.</summary>
    public async Task WaitUntilNothingIsLeftAsync()
    {
        (await Cluster.KubectlAsync("get", "loadedimages", "-o", "name")).ShouldBeEmpty();
        foreach (var node in Cluster.Nodes)
        {
            await RealCluster.IsTrueAsync(
                async () =>
                {
                    var all = await CtrAsync(node, "images", "ls", "-q") + await CtrAsync(node, "leases", "ls")
                        + await CtrAsync(node, "content", "active");
                    return !new[] { Name, "peili.invalid/pinned", "peili-load-" }.Any(
                        trace => all.Contains(trace, StringComparison.Ordinal));
                },
                $"{node.Name} has nothing of the image");
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Cluster.KubectlAsync("delete", "loadedimages", "--all");
        await scene.DisposeAsync();
    }
}
