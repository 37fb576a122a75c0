using Peili.AgentApi.Reports.Status;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>One pull of an image: its time budget and its record. Thread-safe.</summary>
/// <param name="first">The request that began it.</param>
/// <param name="isRetry">True if upstream failed to deliver the image to the previous pull. This one then stays with its holders.</param>
/// <param name="time">The clock.</param>
internal sealed class Pull(ContentRequest first, bool isRetry, TimeProvider time)
{
    /// <summary>A node that cannot follow the others must still get to upstream.</summary>
    private const int MaxRenewals = 2;

    private readonly Lock _lock = new();
    private readonly SourceBytes _bytes = new();
    private readonly SortedDictionary<string, int> _reasons = new(StringComparer.Ordinal);
    private readonly DateTimeOffset _started = time.GetUtcNow();
    private readonly long _startedAt = time.GetTimestamp();
    private long _activeAt = time.GetTimestamp();
    private long _progressAt = time.GetTimestamp();
    private long _upstreamBytesAt = long.MinValue;
    private long _delayedUntil;
    private long _waitedUntil;
    private TimeSpan _delay;
    private TimeSpan _maxDelay;
    private TimeSpan _waited;
    private int _requests;
    private int _renewals;

    public string? Registry => first.Registry;

    public string Repository => first.Path.Repository;

    public bool IsRetry => isRetry;

    /// <summary>True if the agent fetches for itself, as for staging. It has no upstream to fall back to.</summary>
    public bool IsBackground { get; init; }

    /// <summary>True for a loaded image. Its registry is not asked, so only the nodes can deliver it.</summary>
    public bool IsLoaded { get; init; }

    /// <summary>The first holder that answered, if any. It has the manifest, and so most likely every blob.</summary>
    public IReadOnlyList<Peer> FirstHolder { get; set; } = [];

    /// <summary>The manifest that it requested last, which lists its layers.</summary>
    public Digest? Manifest { get; set; }

    /// <summary>False while only its name was resolved, as for every pod whose image is present.</summary>
    public bool HasDownloads { get; private set; }

    /// <summary>The bytes that come from upstream, to this node or through others.</summary>
    public long ColdBytes => _bytes[TransferSource.None] + _bytes[TransferSource.Relay];

    public long TotalBytes => ColdBytes + _bytes[TransferSource.Peer];

    public TimeSpan Elapsed => time.GetElapsedTime(_startedAt);

    /// <summary>Bytes a second, from its start to its last byte so far.</summary>
    public double Rate =>
        time.GetElapsedTime(_startedAt, Volatile.Read(ref _progressAt)).TotalSeconds is > 0 and var seconds ? TotalBytes / seconds : 0;

    /// <summary>The highest <see cref="Rate"/> that it knows in its rollout. Setting it never lowers it.</summary>
    public double Pace
    {
        get => Math.Max(field, Rate);
        set => field = Math.Max(field, value);
    }

    /// <summary>True if a tracker has placed it behind another node for any blob. One that pulls alone needs no new role.</summary>
    public bool HasCompany { get; set; }

    /// <summary>True once a test has shown that this node's link is not much faster than the <see cref="Pace"/>.</summary>
    public bool IsLinkFull { get; set; }

    /// <summary>False once <see cref="RenewBudget"/> has been called too often.</summary>
    public bool CanRenewBudget => Volatile.Read(ref _renewals) < MaxRenewals;

    public bool HasRequests => Volatile.Read(ref _requests) > 0;

    /// <summary>The time since its last request or download ended.</summary>
    public TimeSpan Idle => HasRequests ? TimeSpan.Zero : time.GetElapsedTime(Volatile.Read(ref _activeAt));

    public void BeginRequest(bool isDownload)
    {
        HasDownloads |= isDownload;
        Interlocked.Increment(ref _requests);
    }

    public void EndRequest()
    {
        KeepAlive();
        Interlocked.Decrement(ref _requests);
    }

    public void KeepAlive() => Volatile.Write(ref _activeAt, time.GetTimestamp());

    /// <summary>Records time lost to a peer, until now. Concurrent blobs lose the same time only once.</summary>
    /// <param name="since">The timestamp at which the wait began.</param>
    /// <param name="credit">The time that upstream would have taken for what arrived.</param>
    public void AddDelay(long since, TimeSpan credit = default)
    {
        lock (_lock)
        {
            _delay = TimeSpan.FromTicks(Math.Max(0, (_delay + Advance(ref _delayedUntil, since) - credit).Ticks));
            _maxDelay = _delay > _maxDelay ? _delay : _maxDelay;
        }
    }

    /// <summary>Forgets the lost time, because going upstream would not help. Concurrent blobs renew it only once.</summary>
    public void RenewBudget()
    {
        lock (_lock)
        {
            _renewals += _delay > TransferTiming.Heartbeat ? 1 : 0;
            _delay = TimeSpan.Zero;
        }
    }

    /// <summary>Records time spent waiting for another node's download, until now. It does not count as lost.</summary>
    public void AddWait(long since)
    {
        lock (_lock)
        {
            _waited += Advance(ref _waitedUntil, since);
        }
    }

    public void AddBytes(TransferSource source, long bytes)
    {
        _bytes.Add(source, bytes);
        Volatile.Write(ref _progressAt, time.GetTimestamp());
        if (source == TransferSource.None)
        {
            Volatile.Write(ref _upstreamBytesAt, time.GetTimestamp());
        }
    }

    public void AddFallback(UpstreamReason reason)
    {
        lock (_lock)
        {
            _reasons[$"{reason}"] = _reasons.GetValueOrDefault($"{reason}") + 1;
        }
    }

    public PullState Measure(UpstreamCondition upstream) => new(upstream)
    {
        IsBackground = IsBackground,
        Delay = _delay,
        Elapsed = Elapsed,
        SinceProgress = time.GetElapsedTime(Volatile.Read(ref _progressAt)),
        SinceUpstreamBytes = Volatile.Read(ref _upstreamBytesAt) is not long.MinValue and var at ? time.GetElapsedTime(at) : null,
        Requests = Volatile.Read(ref _requests),
    };

    public PullReport Report()
    {
        lock (_lock)
        {
            var idle = Idle;
            return new PullReport(
                first.QualifiedName.TrimStart('/'),
                _started,
                (time.GetElapsedTime(_startedAt) - idle).TotalSeconds,
                idle < TransferTiming.RelayStall,
                _bytes[TransferSource.Peer],
                _bytes[TransferSource.Relay],
                _bytes[TransferSource.None],
                _waited.TotalSeconds,
                _maxDelay.TotalSeconds,
                new SortedDictionary<string, int>(_reasons, StringComparer.Ordinal));
        }
    }

    /// <summary>Returns the part of an interval that was not counted yet.</summary>
    private TimeSpan Advance(ref long countedUntil, long since)
    {
        var from = Math.Max(countedUntil, since);
        countedUntil = time.GetTimestamp();
        return time.GetElapsedTime(from, countedUntil);
    }
}
