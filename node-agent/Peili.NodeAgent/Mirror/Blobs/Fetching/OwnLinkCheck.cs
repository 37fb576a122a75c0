using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// A source is slow only against what this node expects of the registry, which is an assumption or an old measurement. Before a source
/// is left, this corrects an expectation that the node's own link cannot meet.
/// </summary>
internal sealed class OwnLinkCheck(FetchContext context)
{
    /// <summary>Makes the pace of a node that pulled earlier this pull's own, if that node keeps it and this one is no faster.</summary>
    public async ValueTask<bool> TryAdoptPaceAsync(Peer source, ParentReport? report)
    {
        if (report is not { Pace: > 0 } || context.IsInOtherZone(source))
        {
            return false;
        }

        // The test sends. Only the measured rates show a node that receives much faster.
        // Without a rate of the registry, such a node can stay with a source that was just as slow at the registry.
        var pull = context.Pull;
        var keepsPace = FetchPolicy.MinGain * pull.Pace >= Math.Max(report.Pace, context.State.UpstreamRate);
        if (!keepsPace || !await context.Services.LinkTests.IsOwnLinkFullAsync(source, Math.Max(report.Pace, pull.Pace)))
        {
            return false;
        }

        pull.IsLinkFull = true;
        pull.Pace = report.Pace;
        pull.RenewBudget();
        return true;
    }

    /// <summary>Forgets the registry's rate if it was measured over a faster link than this node has now.</summary>
    /// <remarks>The test needs a third node. In a cluster of two, the old rate stays, and can cause a needless download.</remarks>
    /// <param name="source">The node that seems too slow.</param>
    /// <param name="rate">The bytes a second that the pull gets.</param>
    public async ValueTask<bool> TryForgetUpstreamRateAsync(Peer source, double rate)
    {
        var expected = FetchPolicy.MinOriginShare * context.State.UpstreamRate;
        var tested = Math.Min(expected, Math.Max(rate, FetchPolicy.MinMeasurableRate));
        if (expected == 0 || context.Pull.IsBackground || !await context.Services.LinkTests.IsOwnLinkFullAsync(source, tested))
        {
            return false;
        }

        context.Services.Pulls.Rates.Forget(context.Pull.Registry);
        return true;
    }
}
