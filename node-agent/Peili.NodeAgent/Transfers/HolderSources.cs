using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;

namespace Peili.NodeAgent.Transfers;

/// <summary>Those that hold the whole content, as the overlay names them.</summary>
/// <param name="content">What is fetched, by digest.</param>
/// <param name="peers">Whom to turn to.</param>
/// <param name="total">How long it is; null where that is not known.</param>
internal sealed class HolderSources(ContentRequest content, PeerServices peers, long? total = null) : ISources
{
    /// <summary>Replacements in a row that gave no byte, after which there is no point in trying others.</summary>
    private const int MostFruitless = 3;

    private long _lastOffset = -1;
    private int _fruitless;

    public async ValueTask<BodyStream?> NextAsync(BodyStream? ended, long offset, long? end, CancellationToken cancellationToken)
    {
        if (ended is not null)
        {
            peers.Health.ReportFailure(ended.Answer.Peer, ended.Failure ?? "the connection ended early");
            _fruitless = offset == _lastOffset ? _fruitless + 1 : 0;
            _lastOffset = offset;
        }

        if (_fruitless >= MostFruitless || cancellationToken.IsCancellationRequested || peers.Policy.IsSpent(peers.Policy.ClockOf(content), content.Registry))
        {
            return null;
        }

        return await OpenAsync(await peers.LocateAsync(content, cancellationToken), offset, end, cancellationToken);
    }

    public async ValueTask<BodyStream?> InsteadOfAsync(BodyStream slow, long offset, long end, CancellationToken cancellationToken)
    {
        if (!slow.IsGrowing)
        {
            peers.Health.ReportSlow(slow.Answer.Peer);
        }

        var holders = await peers.LocateAsync(content, cancellationToken);
        return await OpenAsync([.. holders.Where(holder => !peers.Health.IsSlow(holder))], offset, end, cancellationToken);
    }

    public ValueTask<bool> MayLeaveAsync(BodyStream slow, long offset, CancellationToken cancellationToken) => ValueTask.FromResult(true);

    public void LeftAt(long offset)
    {
    }

    private async ValueTask<BodyStream?> OpenAsync(IReadOnlyList<Peer> holders, long offset, long? end, CancellationToken cancellationToken)
    {
        ByteRange? range = offset == 0 && end is null ? null : new ByteRange(offset, end - 1);
        return (await peers.Opener.OpenAsync(
            HttpMethod.Get, content, range, holders, cancellationToken, total, peers.Policy.OpeningOf(content))).Body;
    }
}
