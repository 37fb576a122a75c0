using System.Diagnostics;
using System.Globalization;
using Peili.LocalCluster;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.Bench.Large;

/// <summary>Nodes with agents, and images of gigabytes, as machine learning has them.</summary>
internal sealed class LargeCluster : IAsyncDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(30);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(20);

    private readonly Cluster _cluster;
    private int _images;

    private LargeCluster(Cluster cluster) => _cluster = cluster;

    public IReadOnlyList<ClusterNode> Nodes => _cluster.Nodes;

    /// <summary>Starts the nodes, with agents that have met.</summary>
    public static async Task<LargeCluster> StartAsync(int nodes, ContainerdRelease release, CancellationToken cancellationToken)
    {
        var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = nodes, Node = new NodeOptions { Containerd = release } }, cancellationToken);
        try
        {
            await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StartAsync(cancellationToken: cancellationToken)));
            await cluster.WaitJoinedAsync(cancellationToken);
            return new LargeCluster(cluster);
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Makes an image that nobody has.</summary>
    public Task<PushedImage> PublishAsync(int layers, long layerSize, CancellationToken cancellationToken)
    {
        var number = ++_images;
        var recipe = new ImageRecipe { Seed = 9000 + number, Layers = [.. Enumerable.Repeat(new LayerRecipe(layerSize), layers)] };
        return _cluster.PublishAsync(recipe, string.Create(CultureInfo.InvariantCulture, $"large/image{number}"), "v1", cancellationToken);
    }

    /// <summary>Caps what upstream sends, in bits a second; null lifts the cap.</summary>
    public Task LimitUpstreamAsync(long? bits, CancellationToken cancellationToken) => _cluster.Upstream.Machine.LimitSendingAsync(bits, cancellationToken);

    /// <summary>Has a node pull an image, and everybody know.</summary>
    public async Task HoldAsync(ClusterNode node, PushedImage image, CancellationToken cancellationToken)
    {
        await PullAsync([node], image, cancellationToken);
        await _cluster.WaitAnnouncedAsync(node, image.Image, cancellationToken);
    }

    /// <summary>Has nodes pull an image at once. How long it takes until the last of them has the last blob; what is unpacked after that does not count.</summary>
    /// <exception cref="InvalidOperationException">One could not.</exception>
    public async Task<TimeSpan> PullAsync(IReadOnlyList<ClusterNode> nodes, PushedImage image, CancellationToken cancellationToken)
    {
        // All nodes share one disk, which would still be writing what was published or pulled before.
        (await nodes[0].Machine.RunAsync("sync", [], cancellationToken)).OutputOrThrow("sync");
        var start = Stopwatch.GetTimestamp();
        var pulling = Task.WhenAll(nodes.Select(node => node.Containerd.PullAsync(image.ByTag, Patience, cancellationToken)));
        while (!pulling.IsCompleted && !nodes.All(node => image.Image.Blobs.All(node.Containerd.Content.Has)))
        {
            await Task.Delay(LookEvery, cancellationToken);
        }

        var committed = Stopwatch.GetElapsedTime(start);
        return (await pulling).FirstOrDefault(pull => pull.Error is not null)?.Error is { } error
            ? throw new InvalidOperationException($"a node could not pull {image.ByTag}: {error}\n{_cluster.ReadLogs()}")
            : committed;
    }

    /// <summary>What upstream sent since its requests were last forgotten, of the size of an image.</summary>
    public async Task<double> ReadUpstreamRatioAsync(PushedImage image, CancellationToken cancellationToken) =>
        (await _cluster.Upstream.ReadRequestsAsync(cancellationToken)).Where(request => request.Method == "GET").Sum(request => request.BodyBytes)
        / (double)image.Image.Blobs.Sum(blob => blob.Size);

    public Task ForgetRequestsAsync(CancellationToken cancellationToken) => _cluster.Upstream.ForgetRequestsAsync(cancellationToken);

    /// <summary>Frees disks.</summary>
    public static async Task RemoveAsync(IEnumerable<ClusterNode> nodes, PushedImage image, CancellationToken cancellationToken) =>
        await Task.WhenAll(nodes.Select(node => node.Containerd.RemoveImageAsync(image.ByTag, cancellationToken)));

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
