using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;

namespace Peili.LocalCluster.Worst;

/// <summary>
/// Three nodes, of which one pulls an image once with its agent, while something is broken, and once without. An image whose repository begins with
/// <see cref="Direct"/> is none of the agents' business.
/// </summary>
public sealed class WorstCluster : IAsyncDisposable
{
    /// <summary>What upstream sends, in bits a second, where nothing else is said.</summary>
    public const long UpstreamBits = 160_000_000;

    public const long LayerSize = 20_000_000;
    public const int Layers = 2;

    private const string Direct = "direct";
    private const string Mirrored = "mirrored";
    private const long LargeLayerSize = 120_000_000;

    /// <summary>kubelet pulls again after a pull that failed.</summary>
    private const int Attempts = 3;

    /// <summary>kubelet's wait after the first failed pull. It doubles with each further one.</summary>
    private static readonly TimeSpan FirstBackOff = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    private readonly Cluster _cluster;
    private int _images;

    private WorstCluster(Cluster cluster) => _cluster = cluster;

    /// <summary>What the agent of the node that pulls wrote during the last fault.</summary>
    public string Log => _cluster.Nodes[0].Agent.Log;

    /// <summary>The number of pulls that failed and were repeated, with an agent and without.</summary>
    public int FailedPulls { get; private set; }

    /// <summary>Starts the nodes, with agents that have met.</summary>
    /// <param name="release">Their containerd.</param>
    /// <param name="pieces">Whether it fetches layers in pieces side by side.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public static async Task<WorstCluster> StartAsync(ContainerdRelease release, bool pieces, CancellationToken cancellationToken)
    {
        var settings = pieces ? ContainerdSettings.InPieces : new ContainerdSettings();
        var cluster = await Cluster.StartAsync(new ClusterOptions { Nodes = 3, Node = new NodeOptions { Containerd = release, Settings = settings } }, cancellationToken);
        try
        {
            await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StartAsync(new AgentOptions { ExtraArguments = ["--filter", $"/{Direct}/"] }, cancellationToken)));
            return new WorstCluster(cluster);
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Has the first node pull a new image while something is broken, and another one without its agent.</summary>
    /// <exception cref="InvalidOperationException">It did not get one of them.</exception>
    public async Task<WorstResult> RunAsync(WorstFault fault, CancellationToken cancellationToken)
    {
        // What it learned of other nodes, and of upstream, goes with the agent.
        var puller = _cluster.Nodes[0];
        await puller.Agent.StopAsync(cancellationToken);
        await puller.Agent.StartAsync(cancellationToken: cancellationToken);
        await _cluster.WaitJoinedAsync(cancellationToken);

        await _cluster.Upstream.Machine.LimitSendingAsync(fault.UpstreamBits, cancellationToken);
        var image = await PublishAsync(Mirrored, fault.IsLarge, cancellationToken);
        var with = await PullAsync(image, fault.PrepareAsync, fault.MeanwhileAsync, cancellationToken);
        var direct = await PublishAsync(Direct, fault.IsLarge, cancellationToken);
        var without = await PullAsync(direct, null, fault.IsEverywhere ? fault.MeanwhileAsync : null, cancellationToken);
        foreach (var node in _cluster.Nodes)
        {
            await node.Containerd.RemoveImageAsync(image.ByTag, cancellationToken);
            await node.Containerd.RemoveImageAsync(direct.ByTag, cancellationToken);
        }

        return new WorstResult(fault, with, without);
    }

    /// <summary>Returns the agent's record of its pull during the last fault.</summary>
    public async Task<JsonElement> ReadPullAsync(CancellationToken cancellationToken) =>
        (await _cluster.Nodes[0].Agent.ReadAsync("/status", cancellationToken)).GetProperty("pulls")[0];

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    private Task<PushedImage> PublishAsync(string kind, bool isLarge, CancellationToken cancellationToken)
    {
        var number = ++_images;
        var recipe = new ImageRecipe { Seed = 5000 + number, Layers = isLarge ? [new LayerRecipe(LargeLayerSize)] : [.. Enumerable.Repeat(new LayerRecipe(LayerSize), Layers)] };
        return _cluster.PublishAsync(recipe, string.Create(CultureInfo.InvariantCulture, $"{kind}/image{number}"), "v1", cancellationToken);
    }

    private async Task<TimeSpan> PullAsync(PushedImage image, Func<WorstScene, Task>? prepareAsync, Func<WorstScene, Task>? meanwhileAsync, CancellationToken cancellationToken)
    {
        var scene = new WorstScene(_cluster, image, cancellationToken);
        try
        {
            await (prepareAsync?.Invoke(scene) ?? Task.CompletedTask);
            var pulling = PullAsync(scene.Puller, image, cancellationToken);
            await (meanwhileAsync?.Invoke(scene) ?? Task.CompletedTask);
            return await pulling;
        }
        finally
        {
            await scene.MendAsync();
        }
    }

    private async Task<TimeSpan> PullAsync(ClusterNode node, PushedImage image, CancellationToken cancellationToken)
    {
        var start = Stopwatch.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            var pull = await node.Containerd.PullAsync(image.ByTag, Patience, cancellationToken);
            if (pull.Error is null && (await node.Containerd.Content.FindProblemsAsync(image.Image.Blobs, cancellationToken)).Count == 0)
            {
                return Stopwatch.GetElapsedTime(start);
            }

            FailedPulls++;
            if (attempt == Attempts)
            {
                throw new InvalidOperationException($"{node.Name} could not pull {image.ByTag}: {pull.Error}\n{_cluster.ReadLogs()}");
            }

            await Task.Delay(FirstBackOff * (1 << (attempt - 1)), cancellationToken);
        }
    }
}
