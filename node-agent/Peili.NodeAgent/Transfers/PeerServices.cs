using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>What fetching from peers needs.</summary>
internal sealed record PeerServices(IPeerLocator Locator, PeerOpener Opener, PeerHealth Health, PullPolicy Policy, TransferStatistics Statistics)
{
    /// <summary>Finds holders, best first: slow ones last, and those before that send parts of it already; less those that sent wrong bytes for it.</summary>
    public async ValueTask<IReadOnlyList<Peer>> LocateAsync(ContentRequest request, CancellationToken cancellationToken)
    {
        var holders = await Locator.LocateAsync(request, cancellationToken);
        return request.Digest is { } digest
            ? [.. holders.Where(peer => !Health.SentWrong(peer, digest)).OrderBy(Health.IsSlow).ThenBy(peer => Opener.Streams.Of(digest, peer))]
            : [.. holders.OrderBy(Health.IsSlow)];
    }

    /// <summary>Opens a part of a content at one holder; null when it does not have that.</summary>
    public async ValueTask<BodyStream?> OpenPartAsync(ContentRequest request, Peer holder, long offset, long end, CancellationToken cancellationToken) =>
        (await Opener.OpenAsync(
            HttpMethod.Get, request, new ByteRange(offset, end - 1), [holder], cancellationToken, timeout: Policy.OpeningOf(request))).Body;
}
