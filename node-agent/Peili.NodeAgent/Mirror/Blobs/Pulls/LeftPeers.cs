using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// The peers that a pull has left because they were too slow. A node with a poor link of its own finds every peer slow. So the fault of
/// a peer counts as confirmed only when the pull has become faster without it, and only then do other nodes hear of it. Thread-safe.
/// </summary>
internal sealed class LeftPeers(TimeProvider time)
{
    /// <summary>The factor by which a pull must become faster.</summary>
    private const double MinGain = 2.5;

    /// <summary>Bytes a second. A pull that has only waited so far would otherwise gain at any rate.</summary>
    private const double MinRateBefore = 1.5e6;

    /// <summary>containerd writes in steps, so fewer bytes show no rate.</summary>
    private const long MinSample = 2 * TransferLimits.IngestStep;

    /// <summary>A tracker is told of no more nodes to avoid.</summary>
    private const int MaxConfirmed = 8;

    private readonly Lock _lock = new();
    private readonly long _startedAt = time.GetTimestamp();
    private volatile Trial? _trial;

    public IReadOnlyList<Peer> All { get; private set; } = [];

    /// <summary>Those whose leaving has helped this pull, or that of another node.</summary>
    public IReadOnlyList<Peer> Confirmed { get; private set; } = [];

    /// <summary>Records that the pull leaves a peer, after it has received a number of bytes in all.</summary>
    public void Add(Peer peer, long pullBytes)
    {
        lock (_lock)
        {
            if (!All.Contains(peer))
            {
                All = [.. All, peer];
                _trial = new Trial(peer, time.GetTimestamp(), pullBytes);
            }
        }
    }

    /// <summary>Confirms the peer that was left last, if the pull has been much faster since.</summary>
    public void RecordProgress(long pullBytes)
    {
        if (_trial is not { } trial || pullBytes - trial.PullBytes < MinSample)
        {
            return;
        }

        // A gain that comes much later has another cause.
        var elapsed = time.GetElapsedTime(trial.LeftAt);
        var rateBefore = trial.PullBytes / time.GetElapsedTime(_startedAt, trial.LeftAt).TotalSeconds;
        var rateSince = (pullBytes - trial.PullBytes) / elapsed.TotalSeconds;
        if (elapsed < TransferTiming.Attempt && rateSince >= MinGain * Math.Max(rateBefore, MinRateBefore))
        {
            Confirm(trial.Peer);
        }
    }

    /// <summary>Records that leaving a peer has helped. Returns true if that is new.</summary>
    public bool Confirm(Peer peer)
    {
        lock (_lock)
        {
            if (_trial?.Peer == peer)
            {
                _trial = null;
            }

            if (Confirmed.Contains(peer) || Confirmed.Count >= MaxConfirmed)
            {
                return false;
            }

            All = [.. All.Union([peer])];
            Confirmed = [.. Confirmed, peer];
            return true;
        }
    }

    private sealed record Trial(Peer Peer, long LeftAt, long PullBytes);
}
