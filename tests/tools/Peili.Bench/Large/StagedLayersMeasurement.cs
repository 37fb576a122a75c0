using System.Diagnostics;
using System.Globalization;
using Peili.Bench.Results;
using Peili.LocalCluster;
using Peili.LocalCluster.Agents;
using Peili.LocalCluster.Containerd;
using Peili.LocalCluster.Images;
using Peili.LocalCluster.Security;
using Peili.Reporting;

namespace Peili.Bench.Large;

/// <summary>
/// Staging an image of real files in twelve gzip layers, against a plain pull by the same node from the same peer. Both end when the last
/// layer is unpacked.
/// </summary>
internal sealed class StagedLayersMeasurement(Cluster cluster, OperatorCalls calls, PushedImage image, CancellationToken cancellationToken)
{
    private const int Rounds = 3;

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(30);

    private ClusterNode Holder => cluster.Nodes[0];

    private ClusterNode Node => cluster.Nodes[1];

    public static async Task<IReadOnlyList<Figure>> RunAsync(
        ContainerdRelease release, long linkBits, Screen screen, CancellationToken cancellationToken)
    {
        screen.Step($"starting 2 nodes; staging and pulling twelve gzip layers over {linkBits / 1_000_000} Mbit/s");
        await using var cluster = await Cluster.StartAsync(
            new ClusterOptions { Nodes = 2, Node = new() { Containerd = release } }, cancellationToken);
        using var authority = new CertificateAuthority();
        var agents = new AgentOptions
        {
            Security = new SecurityFiles(Path.Combine(cluster.Directory, "security"), authority),

            // The disk of this machine may be full to any degree.
            ExtraArguments = ["--keep-layers-release-percent=100"],
        };
        await Task.WhenAll(cluster.Nodes.Select(node => node.Agent.StartAsync(agents, cancellationToken)));
        await cluster.WaitJoinedAsync(cancellationToken);
        var image = await cluster.PublishAsync(UnpackMeasurement.RecipeOfSdk(), "large/sdk", "v1", cancellationToken);
        var calls = new OperatorCalls(authority, cancellationToken);
        return await new StagedLayersMeasurement(cluster, calls, image, cancellationToken).MeasureAsync(linkBits, screen);
    }

    private async Task<IReadOnlyList<Figure>> MeasureAsync(long linkBits, Screen screen)
    {
        await PullAsync(Holder);
        await cluster.WaitAnnouncedAsync(Holder, image.Image, cancellationToken);
        await Holder.Machine.LimitSendingAsync(linkBits, cancellationToken);
        List<double> pulls = [], stagings = [];
        for (var round = 0; round < Rounds; round++)
        {
            pulls.Add(await TimeAsync(() => PullAsync(Node)));
            await Node.Containerd.RemoveImageAsync(image.ByTag, cancellationToken);
            stagings.Add(await TimeAsync(() => calls.StageAsync(Node, image)));
            await calls.StageNothingAsync(Node);
            screen.Line(string.Create(CultureInfo.InvariantCulture, $"pulled in {pulls[^1]:0.0} s, staged in {stagings[^1]:0.0} s"));
        }

        const string Ratio = "staging twelve gzip layers / a plain pull from the same peer";
        return
        [
            new("large.staging.layers.pull_s", "a plain pull of twelve gzip layers from a peer", pulls.Median(), "s"),
            new("large.staging.layers.vs_pull", Ratio, stagings.Median() / pulls.Median(), "x", Target.AtMost(1.15)),
        ];
    }

    /// <summary>Returns the seconds of a transfer to the empty node. Fails unless the peer has sent all layers.</summary>
    private async Task<double> TimeAsync(Func<Task> transfer)
    {
        await WaitUntilEmptyAsync();
        var sentBefore = Holder.Machine.ReadLinkCounters().Sent;
        var start = Stopwatch.GetTimestamp();
        await transfer();
        var seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;

        var sent = Holder.Machine.ReadLinkCounters().Sent - sentBefore;
        var size = image.Image.Layers.Sum(layer => layer.Size);
        return sent >= size ? seconds : throw new InvalidOperationException($"the peer has sent only {sent} of {size} bytes");
    }

    /// <summary>Leaves neither layers nor unwritten data to the next transfer.</summary>
    private async Task WaitUntilEmptyAsync()
    {
        var start = Stopwatch.GetTimestamp();
        do
        {
            if (Stopwatch.GetElapsedTime(start) > s_patience)
            {
                throw new TimeoutException($"{Node.Name} still has layers of {image.ByTag}");
            }

            // The deletion of a lease waits for a whole garbage collection.
            await CtrAsync("leases", "create", "--id", "bench");
            await CtrAsync("leases", "rm", "--sync", "bench");
        }
        while (image.Image.Layers.Any(Node.Containerd.Content.Has));

        (await Node.Machine.RunAsync("sync", [], cancellationToken)).OutputOrThrow("sync");
    }

    private async Task CtrAsync(params string[] arguments) =>
        (await Node.Containerd.RunCtrAsync(arguments, cancellationToken)).OutputOrThrow("ctr");

    private async Task PullAsync(ClusterNode node)
    {
        if ((await node.Containerd.PullAsync(image.ByTag, s_patience, cancellationToken)).Error is { } error)
        {
            throw new InvalidOperationException($"{node.Name} could not pull {image.ByTag}: {error}");
        }
    }
}
