using System.Collections.Concurrent;
using Peili.Containerd;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Peers;

/// <summary>
/// Takes note of what peers did wrong: one that failed is not offered again until it answers a probe; one that sent a wrong blob is not
/// asked for that blob for ten minutes; one that was slow is asked last for a minute. So a bad peer costs one request, not one per blob.
/// </summary>
internal sealed partial class PeerHealth(IPeerLocator locator, TimeProvider time, ILogger<PeerHealth> logger)
{
    private const int MaxWrongBlobs = 4096;
    private static readonly TimeSpan WrongBlobMemory = TimeSpan.FromMinutes(10);

    private const int MaxSlow = 1024;
    private static readonly TimeSpan SlowMemory = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<(string Peer, Digest Digest), TimeSpan> _wrongBlobs = new();
    private readonly ConcurrentDictionary<string, TimeSpan> _slow = new();
    private readonly ConcurrentDictionary<Digest, TimeSpan> _doubtful = new();
    private readonly SteadyTime _time = new(time);

    /// <summary>True when <paramref name="peer"/> sent wrong bytes for this blob not long ago.</summary>
    public bool SentWrong(Peer peer, Digest digest) => _wrongBlobs.TryGetValue((peer.Name, digest), out var until) && _time.Now < until;

    /// <summary>True if a blob that came from several nodes was wrong in the last ten minutes. It is then fetched from upstream, or else from one node, which shows whose fault it is.</summary>
    public bool IsDoubtful(Digest digest) => !_doubtful.IsEmpty && _doubtful.TryGetValue(digest, out var until) && _time.Now < until;

    /// <summary>True when <paramref name="peer"/> was slower than upstream a moment ago.</summary>
    public bool IsSlow(Peer peer) => !_slow.IsEmpty && _slow.TryGetValue(peer.Name, out var until) && _time.Now < until;

    /// <summary>Records that a blob from several nodes was wrong.</summary>
    public void ReportDoubt(Digest digest, IEnumerable<Peer> senders)
    {
        if (_doubtful.Count >= MaxWrongBlobs)
        {
            _doubtful.Clear();
        }

        _doubtful[digest] = _time.Now + WrongBlobMemory;
        LogDoubt(digest, string.Join(" and ", senders));
    }

    /// <summary>The node that was to blame is known: the others are asked again.</summary>
    public void EndDoubt(Digest digest) => _doubtful.TryRemove(digest, out _);

    /// <summary>Has a peer asked last for a minute.</summary>
    public void ReportSlow(Peer peer)
    {
        if (IsSlow(peer))
        {
            return;
        }

        if (_slow.Count >= MaxSlow)
        {
            _slow.Clear();
        }

        _slow[peer.Name] = _time.Now + SlowMemory;
        LogSlow(peer);
    }

    /// <summary>Avoids a peer until it answers a probe.</summary>
    public void ReportFailure(Peer peer, string reason)
    {
        if (locator.Avoid(peer))
        {
            LogAvoided(peer, reason);
        }
    }

    /// <summary>
    /// The overlay offers a node again as soon as it answers a probe, which a node with a hanging disk does. So it is also asked last for a
    /// minute.
    /// </summary>
    public void ReportStall(Peer peer, string reason)
    {
        ReportFailure(peer, reason);
        ReportSlow(peer);
    }

    /// <summary>Avoids a peer for a blob whose bytes it sent did not have the blob's digest.</summary>
    public void ReportWrongBlob(Peer peer, Digest digest)
    {
        var now = _time.Now;
        if (_wrongBlobs.Count >= MaxWrongBlobs)
        {
            foreach (var (key, until) in _wrongBlobs.OrderBy(entry => entry.Value).Take(MaxWrongBlobs / 2))
            {
                _wrongBlobs.TryRemove(KeyValuePair.Create(key, until));
            }
        }

        _wrongBlobs[(peer.Name, digest)] = now + WrongBlobMemory;
        LogWrongBlob(peer, digest);
    }

    [LoggerMessage(EventId = 314, Level = LogLevel.Warning, Message = "One of {Senders} sent corrupt data for {Digest}. They verify their copies. Until one finds damage, the blob is pulled from upstream, or from one of them at a time while upstream does not respond")]
    private partial void LogDoubt(Digest digest, string senders);

    [LoggerMessage(EventId = 310, Level = LogLevel.Warning, Message = "Avoiding peer {Peer} until a probe succeeds: {Reason}")]
    private partial void LogAvoided(Peer peer, string reason);

    [LoggerMessage(EventId = 312, Level = LogLevel.Information, Message = "Peer {Peer} is slow. Preferring other peers for 1 min")]
    private partial void LogSlow(Peer peer);

    [LoggerMessage(EventId = 311, Level = LogLevel.Error, Message = "Peer {Peer} sent bytes that are not {Digest}. Not using it for this blob for 10 min. Check the disk of that node")]
    private partial void LogWrongBlob(Peer peer, Digest digest);
}
