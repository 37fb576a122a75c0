using Peili.Demo.K3s;
using Peili.LocalCluster;
using Peili.LocalCluster.Kubernetes;
using Peili.LocalCluster.Processes;

namespace Peili.K3s.Tests;

/// <summary>One cluster of two nodes for all tests: k3s if the engine has or can pull its image, otherwise the stand-in.</summary>
public sealed class SharedK3s : IAsyncDisposable
{
    /// <summary>The exit status of docker-images if Debian's packages for the base image are unavailable.</summary>
    private const int Unavailable = 69;

    /// <summary>True under <c>make test-k3s</c>, which has built Peili's images, removes what is left, and takes no stand-in.</summary>
    private static readonly bool s_requiresRealK3s = Environment.GetEnvironmentVariable("PEILI_K3S") == "real";

    private DockerEngine? _engine;
    private RunReaper? _reaper;
    private K3sCluster? _cluster;
    private EndedPods? _endedPods;
    private Task? _starting;
    private Task? _installing;

    /// <summary>The hosts files of the first two nodes before Peili was installed.</summary>
    internal IReadOnlyList<string> OriginalHosts { get; private set; } = [];

    /// <summary>All files of a node's certs.d, with their names.</summary>
    internal static Task<string> ReadHostsAsync(K3sNode node, CancellationToken cancellationToken) =>
        node.RunAsync(cancellationToken, "sh", "-c", $"find {node.HostsFolder} -type f | sort | xargs grep -H ''");

    /// <summary>Returns the cluster with the default RegistryMirror. Starts and installs what is missing.</summary>
    internal async Task<K3sCluster> GetInstalledAsync(CancellationToken cancellationToken)
    {
        await (_starting ??= StartAsync(cancellationToken));
        await _endedPods!.ReportAsync();
        await (_installing ??= InstallAsync(_cluster!, cancellationToken));
        return _cluster!;
    }

    /// <summary>Removes Peili as the documentation describes. The next test installs it again.</summary>
    internal async Task UninstallAsync(CancellationToken cancellationToken)
    {
        _installing = null;
        await _cluster!.PluginAsync("uninstall", cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await using (_engine)
        await using (_reaper)
        await using (_cluster)
        {
            await (_endedPods?.ReportAsync() ?? Task.CompletedTask);
        }
    }

    private async Task StartAsync(CancellationToken cancellationToken)
    {
        var isNative = new FileInfo(Checkout.PathOf("artifacts", "bin", "peili-operator")) is { Exists: true, LinkTarget: null };
        Assert.SkipUnless(isNative || s_requiresRealK3s, "artifacts/bin has no native programs (make programs, or make test-k3s)");
        _engine = await DockerEngine.FindAsync();
        Assert.SkipWhen(_engine.WhyNot is not null, _engine.WhyNot ?? "");
        string[] images = [K3sImages.K3s, K3sImages.Registry];
        var whyNotReal = await K3sImages.PullMissingAsync(_engine, images, _engine.RoutesContainers, cancellationToken);
        if (s_requiresRealK3s)
        {
            whyNotReal.ShouldBeNull();
        }
        else
        {
            var whyNot = await K3sImages.WhyNotAsync(_engine, cancellationToken);
            Assert.SkipWhen(whyNot is not null, $"{whyNot} ({whyNotReal})");
            await BuildImagesAsync(_engine, cancellationToken);
            _reaper = new RunReaper(_engine, K3sImages.Run);
        }

        _cluster = await K3sCluster.StartAsync(_engine, nodes: 2, cancellationToken);
        _endedPods = new EndedPods(arguments => _cluster.Nodes[0].RunAsync(CancellationToken.None, ["kubectl", .. arguments]));
        var nodes = _cluster.Images.IsStandIn ? $"a stand-in, not on real k3s (make test-k3s): {whyNotReal}" : K3sImages.K3s;
        Console.WriteLine($"summary: the k3s tests ran on {nodes}"); // scripts/test/summarize-tests repeats this line
        OriginalHosts = await Task.WhenAll(_cluster.Nodes.Select(node => ReadHostsAsync(node, cancellationToken)));
    }

    private static async Task BuildImagesAsync(DockerEngine engine, CancellationToken cancellationToken)
    {
        string[] command = [$"DOCKER_HOST={engine.Endpoint}", "REFRESH_BASE=no", Checkout.PathOf("scripts", "build", "docker-images")];
        var building = await Command.RunAsync("env", command, "", cancellationToken);
        Assert.SkipWhen(building.ExitCode == Unavailable, building.Error);
        building.OutputOrThrow("docker-images");
    }

    private static async Task InstallAsync(K3sCluster cluster, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.PluginAsync("install", cancellationToken);
        }
        catch (InvalidOperationException exception)
        {
            var warnings = await cluster.KubectlAsync("get events --all-namespaces --field-selector=type=Warning", cancellationToken);
            throw new InvalidOperationException($"{exception.Message}\n{warnings}", exception);
        }
    }
}
