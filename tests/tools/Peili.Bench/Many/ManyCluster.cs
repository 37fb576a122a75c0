using System.Globalization;
using Peili.Bench.Healthy;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Many;

/// <summary>A hundred nodes and more in three zones, each with a real containerd, and a registry with HTTPS and tokens.</summary>
internal sealed class ManyCluster(
    Cluster cluster, TokenRegistry registry, CertificateAuthority authority, Screen screen, CancellationToken cancellationToken)
{
    /// <summary>The cluster's network has 254 addresses.</summary>
    public const int MaxNodes = 250;

    private const int MebibytesPerNode = 70;
    private const int InotifyInstancesPerNode = 2;
    private const int StartedAtOnce = 4;
    private const int Seeds = 3;

    private static readonly string[] s_zones = ["a", "b", "c"];

    private static readonly LayerRecipe[] s_layers =
        [new(2_000_000) { Gzip = true }, new(500_000) { Gzip = true }, new(100_000) { Gzip = true }];

    private Dictionary<string, string> _trust = [];
    private int _images;

    public IReadOnlyList<ClusterNode> Nodes => cluster.Nodes;

    public TokenRegistry Registry => registry;

    /// <summary>Says why this machine cannot run so many nodes; null if it can.</summary>
    public static string? WhyNot(int nodes)
    {
        var instances = int.Parse(File.ReadAllText("/proc/sys/fs/inotify/max_user_instances"), CultureInfo.InvariantCulture);
        if (instances < InotifyInstancesPerNode * nodes)
        {
            return $"{nodes} nodes need more than {instances} inotify instances: run sysctl fs.inotify.max_user_instances=1024";
        }

        var line = File.ReadLines("/proc/meminfo").First(line => line.StartsWith("MemAvailable:", StringComparison.Ordinal));
        var available = long.Parse(line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[1], CultureInfo.InvariantCulture) / 1024;
        return available < MebibytesPerNode * nodes
            ? $"{nodes} nodes need {MebibytesPerNode * nodes} MiB of memory, and {available} MiB are available"
            : null;
    }

    public async Task AddNodesAsync(int count)
    {
        _trust = await TrustStore.WriteAsync(cluster.Directory, authority, cancellationToken);
        await cluster.Upstream.Machine.UseStaticNeighborsAsync(cancellationToken);
        var options = new NodeOptions
        {
            Containerd = HealthyCluster.Release,
            Settings = new ContainerdSettings { Environment = _trust },

            // The registry runs in this process. With one thread's share of the CPUs, its TLS handshakes would time out.
            IsLowPriority = true,
        };
        await new Progress(screen).ForEachAsync([.. Enumerable.Range(0, count)], "nodes", StartedAtOnce, AddAsync, cancellationToken);

        async Task AddAsync(int number)
        {
            var node = await cluster.AddNodeAsync(options, cancellationToken);
            await node.Machine.UseStaticNeighborsAsync(cancellationToken);
        }
    }

    /// <summary>Starts an agent with mutual TLS on each node, and waits until all see each other.</summary>
    public async Task StartAgentsAsync()
    {
        var options = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),
            Seeds = [.. Nodes.Take(Seeds).Select(node => node.Agent.AdvertisedEndpoint.ToString())],
            Environment = _trust,
        };
        await new Progress(screen).ForEachAsync([.. Nodes.Index()], "agents", StartedAtOnce, StartAsync, cancellationToken);
        await screen.FollowAsync("waiting until all agents see each other", cluster.WaitJoinedAsync(cancellationToken));

        Task StartAsync((int Index, ClusterNode Node) entry) => entry.Node.Agent.StartAsync(
            options with { ExtraArguments = ["--zone", s_zones[entry.Index % s_zones.Length]] }, cancellationToken);
    }

    /// <summary>Restarts the agents that run, a tenth of them at a time, as a DaemonSet does.</summary>
    public Task RestartAgentsAsync()
    {
        var agents = Nodes.Select(node => node.Agent).Where(agent => agent.IsRunning).ToList();
        var atOnce = new ParallelOptions { MaxDegreeOfParallelism = (Nodes.Count + 9) / 10, CancellationToken = cancellationToken };
        return Parallel.ForEachAsync(agents, atOnce, async (agent, token) =>
        {
            await agent.StopAsync(token);
            await agent.StartAsync(agent.Options, token);
        });
    }

    /// <summary>Pushes an image of 2.6 MB to a new repository. It shares no layer with another one.</summary>
    public async Task<PushedImage> PublishAsync()
    {
        _images++;
        var image = await cluster.BuildAsync(new ImageRecipe { Seed = _images, Layers = s_layers }.WithIndex(), cancellationToken);
        return await registry.PushAsync(image, $"team/app{_images}", "v1", cancellationToken);
    }
}
