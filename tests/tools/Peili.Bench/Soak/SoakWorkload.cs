using System.Collections.Concurrent;
using Peili.LocalCluster;
using Peili.LocalCluster.Images;
using Peili.Reporting;

namespace Peili.Bench.Soak;

/// <summary>
/// Pulls and removes images, and counts the pulls that had to succeed. A pull must succeed if its containerd runs and the registry is up.
/// In an outage it must succeed if another node has held the image for 3 s, and both nodes have been undisturbed for 10 s.
/// While a node has damaged layers, its own pulls may fail.
/// </summary>
internal sealed class SoakWorkload(IReadOnlyList<PushedImage> images, FaultInjector faults, Screen screen)
{
    private const int MaxImagesPerNode = 6;
    private const int LogLines = 25;

    private static readonly TimeSpan s_announced = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_pullTimeout = TimeSpan.FromSeconds(40);

    private readonly ConcurrentDictionary<(ClusterNode Node, PushedImage Image), TimeSpan> _heldSince = new();
    private int _required;
    private int _inOutage;
    private int _failed;

    /// <summary>The pulls that had to succeed.</summary>
    public int Required => _required;

    /// <summary>Those of them that overlapped an outage.</summary>
    public int InOutage => _inOutage;

    /// <summary>Those of them that failed.</summary>
    public int Failed => _failed;

    /// <summary>Runs one node's share until the soak is over.</summary>
    public async Task RunAsync(ClusterNode node, Random random, CancellationToken cancellationToken)
    {
        while (!faults.IsOver)
        {
            await Task.Delay(TimeSpan.FromSeconds(1 + (3 * random.NextDouble())), cancellationToken);
            var held = images.Where(image => _heldSince.ContainsKey((node, image))).ToArray();
            if (held.Length > MaxImagesPerNode)
            {
                await RemoveAsync(node, held[random.Next(held.Length)], cancellationToken);
            }

            var missing = images.Except(held).ToArray();
            await PullAsync(node, missing[random.Next(missing.Length)], cancellationToken);
        }
    }

    private bool WasRestarted(ClusterNode node, TimeSpan since) =>
        faults.Since(since).Any(fault => fault.Kind == DisturbanceKind.Containerd && fault.Nodes.Contains(node));

    private IEnumerable<ClusterNode> DamagedNodes(TimeSpan since) =>
        faults.Since(since).Where(fault => fault.Kind == DisturbanceKind.DamagedLayers).SelectMany(fault => fault.Nodes);

    /// <summary>The documented limits: a peer's damaged copy, or an outage that begins during a pull, can cost one attempt.</summary>
    private bool MayRetry(TimeSpan start) =>
        DamagedNodes(start).Any() || faults.Since(start).Any(fault => fault.Kind == DisturbanceKind.Upstream && fault.Start >= start);

    private async Task RemoveAsync(ClusterNode node, PushedImage image, CancellationToken cancellationToken)
    {
        var start = faults.Now;
        _heldSince.TryRemove((node, image), out _);
        try
        {
            await node.Containerd.RemoveImageAsync(image.ByTag, cancellationToken);
        }
        catch (Grpc.Core.RpcException) when (WasRestarted(node, start))
        {
            // The image may stay, but the node no longer counts as its holder.
        }
    }

    private async Task PullAsync(ClusterNode node, PushedImage image, CancellationToken cancellationToken)
    {
        var start = faults.Now;
        var pull = await node.Containerd.PullAsync(image.ByTag, s_pullTimeout, cancellationToken);
        if (!pull.Succeeded && MayRetry(start))
        {
            screen.Step($"  second attempt on {node.Name}: {pull.Error}");
            pull = await node.Containerd.PullAsync(image.ByTag, s_pullTimeout, cancellationToken);
        }

        var holders = _heldSince.Where(held => held.Key.Image == image && held.Value < start - s_announced)
            .Select(held => held.Key.Node)
            .Where(holder => !faults.Since(start - s_grace).Any(fault => fault.Separates(holder, node)))
            .Select(holder => holder.Name)
            .ToArray();
        var isOutage = faults.Since(start).Any(fault => fault.Kind == DisturbanceKind.Upstream);
        if (!WasRestarted(node, start) && !DamagedNodes(start).Contains(node) && (!isOutage || holders.Length > 0))
        {
            Interlocked.Increment(ref _required);
            Interlocked.Add(ref _inOutage, isOutage ? 1 : 0);
            if (!pull.Succeeded)
            {
                Interlocked.Increment(ref _failed);
                screen.Step($"FAILED on {node.Name}, outage: {isOutage}, holders: {string.Join(' ', holders)}: {pull.Error}");
                screen.Verbatim(string.Join('\n', node.Agent.Log.Split('\n').TakeLast(LogLines)));
            }
        }

        if (pull.Succeeded && image.Image.Blobs.All(node.Containerd.Content.Has))
        {
            _heldSince[(node, image)] = faults.Now;
        }
        else if (pull.Succeeded)
        {
            // containerd fetches no layer that it has unpacked already, so this node cannot serve the whole image.
            await RemoveAsync(node, image, cancellationToken);
        }
    }
}
