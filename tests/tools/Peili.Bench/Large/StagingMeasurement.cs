using System.Diagnostics;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Large;

/// <summary>The download of staging, until containerd has committed the layer. Each row has a new image.</summary>
internal sealed class StagingMeasurement(
    Cluster cluster, OperatorCalls calls, long size, long linkBits, CancellationToken cancellationToken)
{
    private const int Nodes = 4;

    /// <summary>Too small for several sources at once, so that a hung holder stops the only stream.</summary>
    private const long SingleStreamSize = 40_000_000;

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    private int _images;

    public static async Task<IReadOnlyList<Figure>> RunAsync(
        ContainerdRelease release, long size, long linkBits, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step($"starting {Nodes} nodes; staging a layer of {size / 1_000_000} MB, each node sends {linkBits / 1_000_000} Mbit/s");
        await using var cluster = await Cluster.StartAsync(
            new ClusterOptions { Nodes = Nodes, Node = new() { Containerd = release } }, cancellationToken);
        using var authority = new CertificateAuthority();
        var agents = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),

            // The disk of this machine may be full to any degree.
            ExtraArguments = ["--keep-layers-release-percent=100"],
        };
        await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StartAsync(agents, cancellationToken)));
        await cluster.WaitJoinedAsync(cancellationToken);
        var calls = new OperatorCalls(authority, cancellationToken);
        return await new StagingMeasurement(cluster, calls, size, linkBits, cancellationToken).MeasureAsync();
    }

    private async Task<IReadOnlyList<Figure>> MeasureAsync()
    {
        var fromOne = await StageAsync(await HoldAsync(size, holders: 1), stagers: 1);
        var fromThree = await StageAsync(await HoldAsync(size, holders: 3), stagers: 1);
        var toThree = await StageAsync(await HoldAsync(size, holders: 1), stagers: 3);
        var healthy = await StageAsync(await HoldAsync(SingleStreamSize, holders: 2), stagers: 1);
        var hung = await StageWithHungHolderAsync(await HoldAsync(SingleStreamSize, holders: 2));
        return
        [
            new("large.staging.one_s", "staging's download from one holder", fromOne, "s"),
            new("large.staging.sources.3", "speed from three holders / one", fromOne / fromThree, "x", Target.AtLeast(2.5)),
            new("large.staging.nodes.3", "time for three nodes from one holder / one node", toThree / fromOne, "x", Target.AtMost(1.3)),
            new("large.staging.hung_s", "added by a holder that hangs", hung - healthy, "s", Target.AtMost(3)),
        ];
    }

    /// <summary>Gives the last nodes a new image.</summary>
    private async Task<PushedImage> HoldAsync(long layerSize, int holders)
    {
        _images++;
        var recipe = ImageRecipe.OneLayer(9800 + _images, layerSize);
        var image = await cluster.PublishAsync(recipe, $"large/staged{_images}", "v1", cancellationToken);
        await LimitLinksAsync(null);
        foreach (var node in cluster.Nodes.TakeLast(holders))
        {
            if ((await node.Containerd.PullAsync(image.ByTag, TimeSpan.FromHours(1), cancellationToken)).Error is { } error)
            {
                throw new InvalidOperationException($"{node.Name} could not pull {image.ByTag}: {error}");
            }

            await cluster.WaitAnnouncedAsync(node, image.Image, cancellationToken);
        }

        // All nodes share one disk, which would still be writing these copies.
        (await cluster.Nodes[0].Machine.RunAsync("sync", [], cancellationToken)).OutputOrThrow("sync");
        await LimitLinksAsync(linkBits);
        return image;
    }

    /// <summary>Has the first nodes stage an image. Returns the seconds until the last of them has the layer.</summary>
    private async Task<double> StageAsync(PushedImage image, int stagers)
    {
        var nodes = cluster.Nodes.Take(stagers).ToList();
        var staging = Task.WhenAll(nodes.Select(node => calls.StageAsync(node, image)));
        var start = Stopwatch.GetTimestamp();
        while (!staging.IsCompleted && !nodes.TrueForAll(node => node.Containerd.Content.Has(image.Image.Layers[0])))
        {
            await Task.Delay(s_pollInterval, cancellationToken);
        }

        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        await staging;
        return seconds;
    }

    /// <summary>Stops the agent of the holder that has sent a quarter of the layer.</summary>
    private async Task<double> StageWithHungHolderAsync(PushedImage image)
    {
        var marks = cluster.Nodes.ToDictionary(node => node, node => node.Machine.ReadLinkCounters().Sent + (SingleStreamSize / 4));
        var staging = StageAsync(image, stagers: 1);
        ClusterNode? sender = null;
        while (sender is null && !staging.IsCompleted)
        {
            await Task.Delay(s_pollInterval, cancellationToken);
            sender = cluster.Nodes.FirstOrDefault(node => node.Machine.ReadLinkCounters().Sent > marks[node]);
        }

        sender?.Agent.Pause();
        var seconds = await staging;
        sender?.Agent.Resume();
        return seconds;
    }

    private Task LimitLinksAsync(long? bits) =>
        Task.WhenAll(cluster.Nodes.Select(node => node.Machine.LimitSendingAsync(bits, cancellationToken)));
}
