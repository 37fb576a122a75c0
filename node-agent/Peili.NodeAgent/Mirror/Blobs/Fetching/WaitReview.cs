using Peili.Containerd;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Decides whether it is worth waiting for a parent. It is not if the parent's own link is the limit, or if the parent is an origin and
/// another node has the whole blob. Only the parent's own children find that, so the nodes below them keep their places. Thread-safe.
/// </summary>
internal sealed class WaitReview(FetchContext context)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);

    private readonly FetchServices _services = context.Services;
    private readonly Lock _lock = new();
    private Peer? _parent;
    private long _sampledAt;
    private long _sampledBytes;
    private Task<bool>? _review;

    public bool IsRunning => _review is { IsCompleted: false };

    /// <summary>Returns true if a review has found that the parent should be left. It begins one each second of a slow pull.</summary>
    /// <param name="parent">The node that this one waits for.</param>
    /// <param name="report">What it says of its own pull; null if it does not.</param>
    /// <param name="isOrigin">True if the parent is known to download from upstream.</param>
    /// <param name="hasBacklog">True if the parent is known to be well ahead of this node.</param>
    public bool ShouldLeave(Peer parent, ParentReport? report, bool isOrigin = false, bool hasBacklog = false)
    {
        lock (_lock)
        {
            if (_parent != parent)
            {
                _parent = parent;
                _review = null;
                BeginSample();
            }

            if (context.IsConfirmedSlow(parent) || (_review is { IsCompleted: true } && _review.GetAwaiter().GetResult()))
            {
                _parent = null;
                return true;
            }

            var elapsed = context.Since(_sampledAt);
            if (elapsed >= s_interval && _review is null or { IsCompleted: true })
            {
                var state = context.State;
                var rate = (context.Pull.TotalBytes - _sampledBytes) * state.Pulls / elapsed.TotalSeconds;
                var mayBeBottleneck = FetchPolicy.MayBeBottleneck(report?.Limit ?? RelayLimit.Root, hasBacklog, rate, context.Pull.Pace);

                // The sample goes on for a while, so that the parent's next report counts at once.
                if (mayBeBottleneck || elapsed >= 2 * s_interval)
                {
                    BeginSample();
                }

                _review = mayBeBottleneck && _services.Policy.IsWaitSuspect(state, rate, _services.Sessions.MissingBytes)
                    ? ReviewAsync(parent, report, isOrigin, hasBacklog, rate)
                    : null;
            }

            return false;
        }
    }

    private void BeginSample()
    {
        _sampledAt = context.Now;
        _sampledBytes = context.Pull.TotalBytes;
    }

    private async Task<bool> ReviewAsync(Peer parent, ParentReport? report, bool isOrigin, bool hasBacklog, double rate)
    {
        if (isOrigin && await HasHolderAsync(parent))
        {
            return true;
        }

        var isBehindThinLink = context.IsInOtherZone(parent) && _services.Pulls.OtherZones.IsSlow;

        // A download of its own takes all that is left of this node's link, or of the registry's.
        if (!isBehindThinLink && _services.Sessions.Origins == 0 && !HasLeft(parent))
        {
            await _services.LinkTests.RunAsync(context.Pull, parent, hasBacklog ? rate : Math.Max(rate, EstimateRate(report)), hasBacklog);
        }

        return HasLeft(parent);
    }

    private bool HasLeft(Peer parent) => _services.Slow.ListLeft(context.Pull).Contains(parent.Name);

    /// <summary>Returns the rate at which a parent receives. An origin sees no byte until containerd has a step of each download.</summary>
    private double EstimateRate(ParentReport? report)
    {
        var seconds = Math.Max(context.Pull.Elapsed.TotalSeconds, report?.Elapsed.TotalSeconds ?? 0);
        return Math.Max(report?.Rate ?? 0, PullBehavior.DownloadSlots * PullBehavior.IngestStep / seconds);
    }

    private async Task<bool> HasHolderAsync(Peer parent)
    {
        var holders = await _services.Opener.LocateAsync(context.Content, CancellationToken.None);
        var usable = holders.Where(holder => !_services.Opener.IsSlow(holder) && !context.IsInOtherZone(holder));

        // A holder that stood above the parent is the one that the parent has left.
        var above = context.Session?.Role.Candidates ?? [];
        return !holders.Contains(parent) && usable.Any(holder => !above.Contains(holder.Name, StringComparer.Ordinal));
    }
}
