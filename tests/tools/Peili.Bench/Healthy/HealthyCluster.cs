using System.Diagnostics;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;

namespace Peili.Bench.Healthy;

/// <summary>A holder and a puller with agents under mutual TLS, and a control without an agent.</summary>
internal sealed class HealthyCluster(Cluster cluster, TokenRegistry registry)
{
    public const ContainerdRelease Release = ContainerdRelease.V2_1;

    private const int HolderBatchSize = 6;

    private static readonly LayerRecipe s_layer = new(50_000) { Gzip = true };
    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan s_idlePeriod = TimeSpan.FromMilliseconds(150);
    private static readonly Poll s_idlePoll = new(TimeSpan.FromSeconds(5), TimeSpan.Zero);

    private int _images;

    public ClusterNode Puller => cluster.Nodes[1];

    public ClusterNode Control => cluster.Nodes[2];

    private ClusterNode Holder => cluster.Nodes[0];

    /// <summary>Pulls images at once, private ones with their secret. Returns the seconds until the last pull has ended.</summary>
    /// <exception cref="InvalidOperationException">A pull failed.</exception>
    public static async Task<double> PullAsync(ClusterNode node, IEnumerable<PushedImage> images, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        await Task.WhenAll(images.Select(image => PullOneAsync(node, image, cancellationToken)));
        return Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    /// <summary>Starts the nodes and the agents. Each node pulls one image, so that no round contains a first pull.</summary>
    public async Task StartAsync(CertificateAuthority authority, CancellationToken cancellationToken)
    {
        var trust = await TrustStore.WriteAsync(cluster.Directory, authority, cancellationToken);
        var options = new NodeOptions { Containerd = Release, Settings = new() { Environment = trust } };
        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => cluster.AddNodeAsync(options, cancellationToken)));

        ClusterNode[] withAgents = [Holder, Puller];
        var agent = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),
            Seeds = [.. withAgents.Select(node => node.Agent.AdvertisedEndpoint.ToString())],
            Environment = trust,
        };
        await Task.WhenAll(withAgents.Select(node => node.Agent.StartAsync(agent, cancellationToken)));
        await cluster.WaitJoinedAsync(cancellationToken);
        foreach (var node in cluster.Nodes)
        {
            var images = await PublishAsync(count: 1, privateCount: 0, cancellationToken);
            await PullAsync(node, images, cancellationToken);
        }
    }

    /// <summary>Publishes new images, each with an index and two small layers.</summary>
    public async Task<List<PushedImage>> PublishAsync(int count, int privateCount, CancellationToken cancellationToken)
    {
        List<PushedImage> images = [];
        while (images.Count < count)
        {
            _images++;
            var recipe = new ImageRecipe { Seed = _images, Layers = [s_layer, s_layer] };
            var image = await cluster.BuildAsync(recipe.WithIndex(), cancellationToken);
            var prefix = images.Count < privateCount ? TokenRegistry.PrivateRepositories : "library/";
            images.Add(await registry.PushAsync(image, $"{prefix}app{_images}", "v1", cancellationToken));
        }

        return images;
    }

    /// <summary>Pulls images on the holder, and waits until the puller's agent finds the last one there.</summary>
    public async Task HoldAsync(List<PushedImage> images, CancellationToken cancellationToken)
    {
        foreach (var batch in images.Chunk(HolderBatchSize))
        {
            await PullAsync(Holder, batch, cancellationToken);
        }

        await cluster.WaitAnnouncedAsync(Holder, images[^1].Image, cancellationToken);
    }

    /// <summary>Closes pooled connections, and waits for idle agents. Their remaining work would slow down the next pull.</summary>
    public async Task SettleAsync(CancellationToken cancellationToken)
    {
        registry.CloseConnections();
        await s_idlePoll.TryUntilAsync(IsIdleAsync, cancellationToken);

        async Task<bool> IsIdleAsync()
        {
            var before = ReadAgentsProcessorTime();
            await Task.Delay(s_idlePeriod, cancellationToken);
            return ReadAgentsProcessorTime() - before < s_idlePeriod / 10;
        }
    }

    private static async Task PullOneAsync(ClusterNode node, PushedImage image, CancellationToken cancellationToken)
    {
        var isPrivate = image.Repository.StartsWith(TokenRegistry.PrivateRepositories, StringComparison.Ordinal);
        var credentials = isPrivate ? TokenRegistry.Credentials : null;
        var result = await node.Containerd.PullAsync(image.ByTag, credentials, s_pullTimeout, cancellationToken);
        if (!result.Succeeded)
        {
            throw new InvalidOperationException($"{node.Name} failed to pull {image.ByTag}: {result.Error}");
        }
    }

    private TimeSpan ReadAgentsProcessorTime() =>
        Holder.Agent.Process.ReadUsage().ProcessorTime + Puller.Agent.Process.ReadUsage().ProcessorTime;
}
