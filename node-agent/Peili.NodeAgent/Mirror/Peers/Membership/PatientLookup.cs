using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>
/// "Not known yet" is not "nobody has it": where trackers are still learning, or silent, a 404 sends containerd upstream, and if that is silent,
/// containerd waits there for good. So it is looked up again, for a few seconds, until upstream is known to answer. Where the agent may not ask upstream,
/// nobody would find that out, and nothing waits.
/// </summary>
internal static class PatientLookup
{
    /// <summary>Owners announce to new trackers within this time, and a stalled node is back.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromMilliseconds(500);

    /// <summary>Looks up until the answer is one, upstream is known to answer, or the time is over.</summary>
    public static async ValueTask<LookupResult> FindAsync(
        Func<ValueTask<LookupResult>> lookup, Func<bool> mayUpstreamBeDown, TimeProvider time, CancellationToken cancellationToken)
    {
        var start = time.GetTimestamp();
        var result = await lookup();
        for (var pause = FirstPause; result.Outcome == LookupOutcome.Unsure && time.GetElapsedTime(start) + pause < Patience && mayUpstreamBeDown();)
        {
            await Task.Delay(pause, time, cancellationToken);
            result = await lookup();
            pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
        }

        return result;
    }
}
