using Grpc.Core;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>What is done about bytes that do not have their digest.</summary>
internal sealed partial class WrongContent(
    ILocalContainerd containerd, FetchServices peers, PeerClient client, ILogger<WrongContent> logger)
{
    /// <summary>Counts it, and has whoever sent the bytes avoided for this blob, and verify its copy.</summary>
    public void Report(IEnumerable<Peer> senders, Digest digest)
    {
        peers.Statistics.CountWrongDigest();
        foreach (var peer in senders)
        {
            peers.Health.ReportWrongBlob(peer, digest);
            HaveVerifiedAsync(peer, digest).Detach("report of a wrong blob");
        }
    }

    /// <summary>The same if one of the senders is to blame: no good node is avoided. The blob is in doubt until one of them finds its copy damaged.</summary>
    /// <returns>Those whose copies are intact, if another one's is not.</returns>
    public async Task<IReadOnlyCollection<Peer>> ReportOneOfAsync(IReadOnlyCollection<Peer> senders, Digest digest)
    {
        if (senders.Count == 1)
        {
            Report(senders, digest);
            return [];
        }

        peers.Statistics.CountWrongDigest();
        peers.Health.ReportDoubt(digest, senders);
        var areDamaged = await Task.WhenAll(senders.Select(sender => HaveVerifiedAsync(sender, digest)));
        return areDamaged.Contains(true) ? [.. senders.Where((_, index) => areDamaged[index] == false)] : [];
    }

    /// <summary>
    /// Has containerd drop the half-written layer that wrong bytes went into, before the connection closes short of the withheld ones. It would keep
    /// them, fetch the end from upstream, fail at the commit, and fail again at later pulls that resume there. Bounded by the client's call timeout.
    /// </summary>
    public async ValueTask TakeBackAsync(Digest digest)
    {
        try
        {
            var found = await containerd.AbortIngestAsync(digest);
            LogAborted(digest, found);
        }
        catch (RpcException exception)
        {
            LogFailed(digest, exception.Message);
        }
    }

    /// <summary>Whether a node finds its copy damaged; null if it does not say.</summary>
    private async Task<bool?> HaveVerifiedAsync(Peer sender, Digest digest)
    {
        using var bound = new CancellationTokenSource(TransferTiming.Backoff, peers.Time);
        var answer = await client.PostAsync(sender.Address, $"{OwnCopies.Path}/{digest}", default, OwnCopies.Damaged.Length, bound.Token);
        bool? isDamaged = OwnCopies.Damaged.SequenceEqual(answer) ? true : OwnCopies.Intact.SequenceEqual(answer) ? false : null;
        if (isDamaged == true && !peers.Health.SentWrong(sender, digest))
        {
            peers.Health.ReportWrongBlob(sender, digest);
        }

        if (isDamaged == true)
        {
            peers.Health.EndDoubt(digest);
        }

        return isDamaged;
    }

    [LoggerMessage(EventId = 420, Level = LogLevel.Warning, Message = "Aborted containerd's partial download of {Digest} (found: {Found}). The next pull starts from the beginning")]
    private partial void LogAborted(Digest digest, bool found);

    [LoggerMessage(EventId = 421, Level = LogLevel.Error, Message = "Could not abort containerd's corrupt download of {Digest}: {Reason}. If its pulls keep failing, run: ctr -n k8s.io content prune references")]
    private partial void LogFailed(Digest digest, string reason);
}
