using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>One fetch of content from other nodes. <see cref="RelayContext"/> adds a client that is waiting for the response.</summary>
/// <param name="services">The services.</param>
/// <param name="content">The blob, manifest or tag.</param>
/// <param name="pull">The pull that it belongs to.</param>
/// <param name="aborted">Fires when nobody wants the content any more.</param>
internal class FetchContext(FetchServices services, ContentRequest content, Pull pull, CancellationToken aborted)
{
    public FetchServices Services => services;

    public virtual ContentRequest Content => content;

    public Pull Pull => pull;

    public TimeAccount Account { get; } = new(services, pull);

    public CancellationToken Aborted => aborted;

    public bool IsAbandoned => aborted.IsCancellationRequested;

    /// <summary>The content's length, if it is known. A peer that reports another one has a damaged copy.</summary>
    public long? ExpectedLength { get; init; }

    /// <summary>The session of the ingest that the bytes go into; null if other nodes cannot stream them from here.</summary>
    public BlobSession? Session { get; init; }

    /// <summary>True if its caller keeps asking for absent content. A lookup that asks members directly is too dear for that.</summary>
    public bool IsPolled { get; init; }

    /// <summary>The metrics of cold starts; null for a background fetch, which is no part of one.</summary>
    public RelayCounters? Counters => pull.IsBackground ? null : services.Counters;

    /// <summary>True for a later piece of a layer that containerd fetches in parallel.</summary>
    public virtual bool IsPiece => false;

    /// <summary>The reason why no node continues, once the fetch has given up.</summary>
    public UpstreamReason Reason { get; set; }

    /// <summary>What the last lookup has shown, for a fetch in which no peer has set a <see cref="Reason"/>. It decides nothing.</summary>
    public UpstreamReason MissReason { get; set; } = UpstreamReason.SearchIncomplete;

    /// <summary>The reason for the pull's record and the log.</summary>
    public UpstreamReason RecordedReason => Reason == UpstreamReason.NotInCluster ? MissReason : Reason;

    /// <summary>The longest wait for another node's download without a byte. No containerd waits for a background fetch.</summary>
    public TimeSpan MaxSilence { get; } = pull.IsBackground ? TransferTiming.MaxSilence : services.Sessions.MaxSilence;

    public PullState State => services.Pulls.StateOf(pull);

    public long Now => services.Time.GetTimestamp();

    protected virtual HttpMethod Method => HttpMethod.Get;

    public TimeSpan Since(long timestamp) => services.Time.GetElapsedTime(timestamp);

    public bool IsInOtherZone(Peer peer) => services.Locator.IsInOtherZone(peer);

    /// <summary>Returns true for a peer in another zone, while the link there is slower than upstream.</summary>
    public bool IsBehindSlowLink(Peer peer) => services.Pulls.OtherZones.IsSlow && State.StaysInZone && IsInOtherZone(peer);

    /// <summary>Returns false for a peer behind a slow link, unless there is no upstream and the source is behind it too.</summary>
    public bool MayReplace(Peer source, Peer peer) =>
        !services.Pulls.OtherZones.IsSlow || !IsInOtherZone(peer) || (!State.StaysInZone && IsInOtherZone(source));

    /// <summary>
    /// Returns the peers that this pull has left, and that still count as slow. Otherwise each of many small blobs would try them again,
    /// and leave them again.
    /// </summary>
    public List<string> FindTooSlow() => WhileUpstreamWorks(services.Slow.ListLeft(pull));

    /// <summary>Returns the confirmed ones among them.</summary>
    public List<string> FindConfirmedSlow() => WhileUpstreamWorks(services.Slow.ListConfirmed(pull));

    public bool IsConfirmedSlow(Peer peer) => FindConfirmedSlow().Contains(peer.Name);

    /// <summary>Takes in what a parent says of its own pull. One in another zone has other links, and does not count.</summary>
    public void Learn(PeerAnswer answer)
    {
        if (answer is { Report: null, LeftPeers.Count: 0 } || IsInOtherZone(answer.Peer))
        {
            return;
        }

        if (IsInRollout(answer))
        {
            pull.Pace = answer.Report!.Pace;
        }

        foreach (var name in WhileUpstreamWorks([.. answer.LeftPeers.Where(name => name != services.Options.NodeName)]))
        {
            if (services.Overlay.Node?.FindMember(name) is { } member)
            {
                services.Slow.Confirm(Peer.Of(member), leftBy: pull);
            }
        }
    }

    /// <summary>
    /// Returns true if an answer that has just arrived is from a node that began its pull with this one, or later. A poor node that began
    /// earlier would set a poor pace, so such a node is left to <see cref="OwnLinkCheck"/>.
    /// </summary>
    public bool IsInRollout(PeerAnswer answer) =>
        answer.Report?.Elapsed - pull.Elapsed < TransferTiming.MaxDelay && !IsInOtherZone(answer.Peer);

    /// <summary>Returns false for a piece that containerd cannot write yet. Waiting for it costs the pull nothing.</summary>
    public virtual bool IsNeeded(long offset) => true;

    /// <summary>Returns true if the fetch is left to upstream from an offset on, because this agent gets too little CPU.</summary>
    public virtual bool IsStarved(long offset) => false;

    /// <summary>Returns true if the fetch has to end without a byte instead of waiting for another node's download.</summary>
    public virtual bool MustYield() => false;

    /// <summary>Called each heartbeat of a wait for another node's download.</summary>
    public virtual ValueTask KeepClientWaitingAsync() => ValueTask.CompletedTask;

    /// <summary>Returns the header of a request to a parent.</summary>
    public RelayQuestion CreateQuestion(uint ordinal, TimeSpan wait) =>
        new(services.Options.NodeName, ordinal, wait) { IsBackground = pull.IsBackground };

    /// <summary>Returns a request to a peer for a part of the content.</summary>
    public PeerRequest CreateRequest(ByteRange? range, bool isRelay = false)
    {
        var state = State;
        var timeout = services.Policy.ResponseTimeout(state, isRelay);
        return new PeerRequest(Method, Content, timeout) { Range = range, Total = ExpectedLength, Slowdown = state.Slowdown };
    }

    private List<string> WhileUpstreamWorks(List<string> peers) => peers.Count == 0 || State.Upstream == UpstreamCondition.Up ? peers : [];
}
