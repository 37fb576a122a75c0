using Grpc.Core;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Serving;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.Overlay;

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

    /// <summary>
    /// The same if one of several sources is at fault. A node is blamed only for its stored copy: if it was the only source, or if it finds
    /// that copy damaged. A relay cannot verify what it passes on, so the node at the root of its chain is asked too.
    /// </summary>
    /// <returns>The nodes whose copies are intact, if another one's is not.</returns>
    public async Task<IReadOnlyCollection<Peer>> ReportOneOfAsync(IReadOnlyCollection<Contributor> sources, Digest digest)
    {
        List<Peer> senders = [.. sources.Select(source => source.Peer).OfType<Peer>().Distinct()];
        List<Peer> holders = [.. sources.Where(source => source.IsHolder).Select(source => source.Peer).OfType<Peer>()];
        if (sources.Count == 1 && holders.Count == 1)
        {
            Report(holders, digest);
            return [];
        }

        peers.Statistics.CountWrongDigest();
        if (holders.Count > 0)
        {
            peers.Health.ReportDoubt(digest, senders);
        }

        List<string> roots = [.. sources.Select(source => source.Root).OfType<string>().Distinct()];
        var rootPeers = roots.Select(root => peers.Overlay.Node?.FindMember(root)).OfType<LookupCandidate>().Select(Peer.Of);
        List<Peer> suspects = [.. senders.Union(rootPeers)];
        var areDamaged = await Task.WhenAll(suspects.Select(suspect => HaveVerifiedAsync(suspect, digest)));
        List<Peer> intact = [.. suspects.Where((_, index) => areDamaged[index] == false)];
        if (areDamaged.Contains(true))
        {
            return intact;
        }

        // A root without a stored copy was downloading the blob.
        List<string> origins = [.. roots.Except(intact.Select(peer => peer.Name))];
        if (sources.Contains(Contributor.Upstream))
        {
            origins.Add(peers.Options.NodeName);
        }

        if (origins.Count > 0 && holders.TrueForAll(intact.Contains))
        {
            LogWrongDownload(digest, string.Join(" or ", origins));
            peers.Health.ReportWrongDownload(digest, relays: [.. senders.Except(holders)]);
        }
        else if (holders.Count == 0)
        {
            peers.Health.ReportDoubt(digest, senders);
        }

        return [];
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

    [LoggerMessage(EventId = 423, Level = LogLevel.Error, Message =
        "The download from the registry on {Origins} probably had wrong bytes for {Digest}. No node has found a damaged copy. "
        + "If this repeats, check the registry, and any proxy or cache before it")]
    private partial void LogWrongDownload(Digest digest, string origins);

    [LoggerMessage(EventId = 420, Level = LogLevel.Warning, Message = "Aborted containerd's partial download of {Digest} (found: {Found}). The next pull starts from the beginning")]
    private partial void LogAborted(Digest digest, bool found);

    [LoggerMessage(EventId = 421, Level = LogLevel.Error, Message = "Could not abort containerd's corrupt download of {Digest}: {Reason}. If its pulls keep failing, run: ctr -n k8s.io content prune references")]
    private partial void LogFailed(Digest digest, string reason);
}
