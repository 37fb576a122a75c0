using Peili.Hosting;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Hedges the first request to a parent. A parent that is still downloading is silent until it has a byte, and must keep its child. A
/// holder responds at once. The tracker does not say which of the two a parent is, so a silent one is looked up.
/// </summary>
/// <param name="services">The services.</param>
/// <param name="request">The request, with its <see cref="PeerRequest.Relay"/>.</param>
/// <param name="isUsable">Returns false for a holder that must not be asked.</param>
internal sealed class HolderHedge(FetchServices services, PeerRequest request, Func<Peer, bool> isUsable)
{
    /// <summary>Returns the parent's answer, or the body of a holder in this zone that has responded before it.</summary>
    /// <param name="parent">The node to ask first.</param>
    /// <param name="isInChain">True in a rollout. Full links delay answers there, and a second child would overload another node.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task<PeerAnswer> AskAsync(Peer parent, bool isInChain, CancellationToken cancellationToken)
    {
        // After this method has returned, the client no longer cancels the request. So a parent that stays silent is reported.
        using var waiting = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var asking = services.Opener.AskAsync(request, parent, waiting.Token);
        var delay = FetchPolicy.HedgeDelay(services.Locator.RoundTripOf(parent).Smoothed, isNextCostly: isInChain, request.Slowdown);
        await ((Task)asking).WaitAsync(delay, services.Time, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (asking.IsCompleted)
        {
            return await asking;
        }

        using var hedging = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var hedge = OpenOtherHolderAsync(parent, hedging.Token);
        if (await Task.WhenAny(asking, hedge) == hedge && await hedge is { } body)
        {
            DiscardAsync(asking).Detach("peer requests");
            return body.Answer;
        }

        await hedging.CancelAsync();
        (await hedge)?.Dispose();
        return await asking;
    }

    private static async Task DiscardAsync(Task<PeerAnswer> asking) => (await asking).Dispose();

    private async Task<BodyStream?> OpenOtherHolderAsync(Peer parent, CancellationToken cancellationToken)
    {
        var holders = await services.Opener.LocateAsync(request.Content, cancellationToken);
        var mayBeHolder = holders.Contains(parent) || holders.Count >= HolderSearch.LookupSize;
        List<Peer> others = [.. holders.Where(holder => holder != parent && IsNearAndHealthy(holder))];
        if (!mayBeHolder || others.Count == 0)
        {
            return null;
        }

        services.Statistics.CountHedge();
        return (await services.Opener.OpenAsync(request, others, cancellationToken)).Body;
    }

    private bool IsNearAndHealthy(Peer holder) =>
        isUsable(holder) && !services.Opener.IsSlow(holder) && !services.Locator.IsInOtherZone(holder);
}
