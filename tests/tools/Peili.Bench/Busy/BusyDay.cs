using Peili.LocalCluster;
using Peili.LocalCluster.Images;

namespace Peili.Bench.Busy;

/// <summary>
/// The work of CI nodes. Each pulls the same builds in two lanes, and deletes a lane's previous image after each pull. One pull in ten is
/// cancelled. The pauses and cancellations are the same in every run.
/// </summary>
internal sealed class BusyDay(IReadOnlyList<PushedImage> builds, CancellationToken cancellationToken)
{
    private const int Lanes = 2;
    private const double CancelledShare = 0.1;

    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Returns the seconds of each pull that was not cancelled.</summary>
    /// <exception cref="InvalidOperationException">A pull failed.</exception>
    public async Task<List<double>> RunAsync(IReadOnlyList<ClusterNode> nodes)
    {
        var lanes = Enumerable.Range(0, nodes.Count * Lanes).Select(lane => WorkAsync(nodes[lane / Lanes], lane));
        return [.. (await Task.WhenAll(lanes)).SelectMany(seconds => seconds)];
    }

    private async Task<List<double>> WorkAsync(ClusterNode node, int lane)
    {
        var random = new Random(lane);
        List<double> seconds = [];
        PushedImage? previous = null;
        foreach (var build in builds.Where((_, index) => index % Lanes == lane % Lanes))
        {
            await Task.Delay(random.Next(300), cancellationToken);
            var isCancelled = random.NextDouble() < CancelledShare;
            var timeout = isCancelled ? TimeSpan.FromMilliseconds(random.Next(50, 250)) : s_pullTimeout;
            var pull = await node.Containerd.PullAsync(build.ByTag, timeout, cancellationToken);
            if (!isCancelled && !pull.Succeeded)
            {
                throw new InvalidOperationException($"{node.Name} failed to pull {build.ByTag}: {pull.Error}");
            }

            if (!isCancelled)
            {
                seconds.Add(pull.Elapsed.TotalSeconds);
            }

            if (previous is not null)
            {
                await node.Containerd.RemoveImageAsync(previous.ByTag, cancellationToken);
            }

            previous = build;
        }

        return seconds;
    }
}
