using System.Collections.Concurrent;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Peers.Client;

/// <summary>
/// The record of peers' faults, so that a bad peer costs one request, not one for each blob. A peer that failed is not offered until it
/// answers a probe. A silent one is asked last for a minute. One that sent a corrupt blob is not asked for it for ten minutes.
/// </summary>
internal sealed partial class PeerHealth(IPeerLocator locator, TimeProvider time, ILogger<PeerHealth> logger)
{
    private const int MaxEntries = 4096;

    private readonly ConcurrentDictionary<(string Peer, Digest Digest), BlobFault> _faults = new();
    private readonly ConcurrentDictionary<string, TimeSpan> _slow = new();
    private readonly ConcurrentDictionary<Digest, TimeSpan> _doubtful = new();
    private readonly ConcurrentDictionary<Digest, TimeSpan> _wrongRelays = new();
    private readonly SteadyTime _time = new(time);

    /// <summary>Returns true if a peer recently sent corrupt data for a blob.</summary>
    public bool SentWrong(Peer peer, Digest digest) => Find(peer, digest, TransferTiming.Backoff) is { IsCorrupt: true };

    /// <summary>Returns true if a peer has failed to send a blob during this attempt of a pull.</summary>
    public bool HasFailed(Peer peer, Digest digest) => Find(peer, digest, TransferTiming.Attempt) is not null;

    /// <summary>Returns how often in a row a peer has failed to send a blob.</summary>
    public int FailuresOf(Peer peer, Digest digest) => Find(peer, digest, TransferTiming.Retries)?.Failures ?? 0;

    /// <summary>
    /// Returns true while a peer has to wait after a failure. In minutes of transfer every disk pauses once, so the first wait is short,
    /// and each further one four times as long.
    /// </summary>
    public bool IsOnProbation(Peer peer, Digest digest) =>
        FailuresOf(peer, digest) is > 0 and var failures && Find(peer, digest, TransferTiming.Tick * Math.Pow(4, failures - 1)) is not null;

    /// <summary>True if a blob that came from several nodes was wrong in the last ten minutes. It is then fetched from upstream, or else from one node, which shows whose fault it is.</summary>
    public bool IsDoubtful(Digest digest) => !_doubtful.IsEmpty && _doubtful.TryGetValue(digest, out var until) && _time.Now < until;

    /// <summary>True when <paramref name="peer"/> has stalled in the last minute.</summary>
    public bool IsSlow(Peer peer) => !_slow.IsEmpty && _slow.TryGetValue(peer.Name, out var until) && _time.Now < until;

    /// <summary>Records that a blob from several nodes was wrong.</summary>
    public void ReportDoubt(Digest digest, IEnumerable<Peer> senders)
    {
        if (_doubtful.Count >= MaxEntries)
        {
            _doubtful.Clear();
        }

        _doubtful[digest] = _time.Now + TransferTiming.Backoff;
        LogDoubt(digest, string.Join(" and ", senders));
    }

    /// <summary>
    /// Records that a download from upstream was wrong, which clears the holders. The next pull shares a download again. After a second
    /// wrong one from relays the blob is in doubt, so that a faulty origin cannot fail every attempt of all nodes.
    /// </summary>
    public void ReportWrongDownload(Digest digest, IReadOnlyCollection<Peer> relays)
    {
        EndDoubt(digest);
        if (relays.Count == 0)
        {
            return;
        }

        if (_wrongRelays.TryGetValue(digest, out var until) && _time.Now < until)
        {
            ReportDoubt(digest, relays);
        }

        if (_wrongRelays.Count >= MaxEntries)
        {
            _wrongRelays.Clear();
        }

        _wrongRelays[digest] = _time.Now + TransferTiming.Backoff;
    }

    /// <summary>The node that was to blame is known: the others are asked again.</summary>
    public void EndDoubt(Digest digest) => _doubtful.TryRemove(digest, out _);

    /// <summary>Has a peer asked last for a minute.</summary>
    private void ReportSlow(Peer peer)
    {
        if (IsSlow(peer))
        {
            return;
        }

        if (_slow.Count >= MaxEntries)
        {
            _slow.Clear();
        }

        _slow[peer.Name] = _time.Now + TransferTiming.Retries;
        LogSlow(peer);
    }

    /// <summary>Avoids a peer until it answers a probe.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="digest">The blob that it failed to send; null for a tag.</param>
    /// <param name="reason">For the log.</param>
    public void ReportFailure(Peer peer, Digest? digest, string reason)
    {
        ReportBlobFailure(peer, digest);
        if (locator.Avoid(peer))
        {
            LogAvoided(peer, reason);
        }
    }

    /// <summary>A node whose disk hangs still answers probes. So a silent peer is also asked last.</summary>
    public void ReportStall(Peer peer, Digest? digest, string reason)
    {
        ReportFailure(peer, digest, reason);
        ReportSlow(peer);
    }

    /// <summary>Puts a peer on probation for a blob. Streams that end together count once.</summary>
    /// <param name="peer">The peer.</param>
    /// <param name="digest">The blob; null for a tag.</param>
    /// <param name="isFirst">True if the peer has worked for so long that its earlier failures no longer count.</param>
    public void ReportBlobFailure(Peer peer, Digest? digest, bool isFirst = false)
    {
        if (digest is { } blob && !IsOnProbation(peer, blob) && !SentWrong(peer, blob))
        {
            Add(peer, blob, new BlobFault(_time.Now, isFirst ? 1 : FailuresOf(peer, blob) + 1, IsCorrupt: false));
        }
    }

    /// <summary>Avoids a peer for a blob whose bytes did not have the digest.</summary>
    public void ReportWrongBlob(Peer peer, Digest digest)
    {
        Add(peer, digest, new BlobFault(_time.Now, 1, IsCorrupt: true));
        LogWrongBlob(peer, digest);
    }

    private BlobFault? Find(Peer peer, Digest digest, TimeSpan maxAge) =>
        _faults.GetValueOrDefault((peer.Name, digest)) is { } fault && _time.Now - fault.At < maxAge ? fault : null;

    private void Add(Peer peer, Digest digest, BlobFault fault)
    {
        if (_faults.Count >= MaxEntries)
        {
            foreach (var oldest in _faults.ToArray().OrderBy(entry => (entry.Value.IsCorrupt, entry.Value.At)).Take(MaxEntries / 2))
            {
                _faults.TryRemove(oldest);
            }
        }

        _faults[(peer.Name, digest)] = fault;
    }

    [LoggerMessage(EventId = 314, Level = LogLevel.Warning, Message =
        "{Digest} arrived corrupt, with bytes from {Senders}. For 10 min, or until a node finds its copy damaged, the blob is pulled "
        + "from upstream, or from one node at a time while upstream does not respond")]
    private partial void LogDoubt(Digest digest, string senders);

    [LoggerMessage(EventId = 310, Level = LogLevel.Warning, Message = "Avoiding peer {Peer} until a probe succeeds: {Reason}")]
    private partial void LogAvoided(Peer peer, string reason);

    [LoggerMessage(EventId = 312, Level = LogLevel.Information, Message = "Peer {Peer} is slow. Preferring other peers for 1 min")]
    private partial void LogSlow(Peer peer);

    [LoggerMessage(EventId = 311, Level = LogLevel.Error, Message =
        "Peer {Peer} sent bytes that are not {Digest}. Not using it for this blob for 10 min. It holds the blob, so check its disk")]
    private partial void LogWrongBlob(Peer peer, Digest digest);

    private sealed record BlobFault(TimeSpan At, int Failures, bool IsCorrupt);
}
