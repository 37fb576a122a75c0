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
    /// <param name="isOrigin">True if the parent is known to download from upstream.</param>
    /// <param name="hasBacklog">True if the parent is known to be well ahead of this node.</param>
    public bool ShouldLeave(Peer parent, bool isOrigin = false, bool hasBacklog = false)
    {
        lock (_lock)
        {
            if (_parent != parent)
            {
                _parent = parent;
                _review = null;
                BeginSample();
            }

            if (_review is { IsCompleted: true } && _review.GetAwaiter().GetResult())
            {
                _parent = null;
                return true;
            }

            var elapsed = context.Since(_sampledAt);
            if (elapsed >= s_interval && _review is null or { IsCompleted: true })
            {
                var state = context.State;
                var rate = (context.Pull.TotalBytes - _sampledBytes) * state.Pulls / elapsed.TotalSeconds;
                BeginSample();
                _review = _services.Policy.IsWaitSuspect(state, rate, _services.Sessions.MissingBytes)
                    ? ReviewAsync(parent, isOrigin, hasBacklog, rate)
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

    private async Task<bool> ReviewAsync(Peer parent, bool isOrigin, bool hasBacklog, double rate)
    {
        if (isOrigin && await HasHolderAsync(parent))
        {
            return true;
        }

        var isBehindThinLink = context.IsInOtherZone(parent) && _services.Pulls.OtherZones.IsSlow;
        if (isBehindThinLink || !await _services.PoorLinks.IsPoorAsync(parent, rate, hasBacklog))
        {
            return false;
        }

        context.LeaveSlowPeer(parent);
        return true;
    }

    private async Task<bool> HasHolderAsync(Peer parent)
    {
        var holders = await _services.Opener.LocateAsync(context.Content, CancellationToken.None);
        var usable = holders.Where(holder => !_services.Health.IsSlow(holder) && !context.IsInOtherZone(holder));

        // A holder that stood above the parent is the one that the parent has left.
        var above = context.Session?.Role.Candidates ?? [];
        return !holders.Contains(parent) && usable.Any(holder => !above.Contains(holder.Name, StringComparer.Ordinal));
    }
}
