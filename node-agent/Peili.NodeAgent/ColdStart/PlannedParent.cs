using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.ColdStart;

/// <summary>
/// The node before this one in the chain. If it is late, this node streams from one further up, whose link then carries the blob twice: all below get half the speed,
/// to the last byte. So this node goes back to its place. It pauses for that, because it is ahead by then; between pauses it reads on, so that its children do not leave it.
/// </summary>
internal sealed class PlannedParent(Peer peer)
{
    /// <summary>How long it is given to catch up, each time.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(400);

    private const int MostPauses = 4;

    /// <summary>A little more than containerd writes at a time.</summary>
    private const long Between = PieceSources.Unwritten + TransferLimits.Block;

    private int _pauses;

    public Peer Peer => peer;

    /// <summary>The offset at which to ask it again; never while it is the source.</summary>
    public long AskAt { get; private set; } = long.MaxValue;

    /// <summary>False once it has failed, stopped fetching, or has children enough.</summary>
    public bool IsWilling { get; private set; } = true;

    /// <summary>Takes note of an answer of any node.</summary>
    public void See(PeerAnswer answer)
    {
        // At the start, a question can time out because this node had no time left. Later it is the parent's fault.
        var isExcused = answer.Outcome == PeerOutcome.Cancelled && AskAt == long.MaxValue;
        if (!isExcused && answer is not ({ Outcome: PeerOutcome.Found } or { Outcome: PeerOutcome.Refused, Instead.Count: 0 }))
        {
            GiveUp(answer.Peer);
        }
    }

    /// <summary>Takes note of any node that failed.</summary>
    public void GiveUp(Peer failed) => IsWilling &= failed != peer;

    /// <summary>Takes note of the source from a byte on.</summary>
    /// <param name="body">The source.</param>
    /// <param name="offset">That byte.</param>
    /// <param name="hasPaused">Whether this node paused for it.</param>
    public void Follow(BodyStream body, long offset, bool hasPaused)
    {
        _pauses += hasPaused ? 1 : 0;
        var isWorth = IsWilling && _pauses < MostPauses && body.IsGrowing && body.Peer != peer && body.Answer.TotalLength - offset >= Splitter.Least;
        AskAt = isWorth ? offset + Between : long.MaxValue;
    }
}
