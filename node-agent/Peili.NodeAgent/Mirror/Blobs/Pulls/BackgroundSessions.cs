using System.Collections.Concurrent;
using Peili.Containerd.Ingests;
using Peili.Hosting;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// The blobs that the agent itself is writing into containerd, as for staging. Nodes that write the same blob relay it to each other: one
/// gateway in each zone fetches from the holders, and the others form a tree below it.
/// </summary>
/// <remarks>
/// That tree is separate from the tree of pulls (<see cref="BlobSession.Key"/>). A background fetch stays with a slow holder that a
/// pull would leave for upstream, so no pull may wait behind it.
/// </remarks>
internal sealed class BackgroundSessions(AgentOptions options, IOverlayHost overlay, FailureTable failures, TimeProvider time)
{
    private const string JobName = "background relay";

    private readonly ConcurrentDictionary<Digest, BlobSession> _active = new();

    /// <summary>The places of this node's children. They are kept for hours, so they are not those of pulls.</summary>
    public Admission Admission { get; } = new(options.Relay.Uploads);

    public BlobSession? Find(Digest digest) => _active.GetValueOrDefault(digest);

    /// <summary>Runs a fetch, and offers its bytes to other nodes meanwhile.</summary>
    /// <param name="ingest">The destination of the bytes; null if it cannot be read.</param>
    /// <param name="pull">The pull that the blob belongs to.</param>
    /// <param name="fetch">The fetch. It gets no session if the blob is not relayed.</param>
    public async Task<T> RunAsync<T>(GrowingBlob? ingest, Pull pull, Func<BlobSession?, Task<T>> fetch)
    {
        var session = ingest is null ? null : new BlobSession(ingest, time) { Pull = pull, Key = KeyOf(ingest.Digest) };
        if (session is null || session.IsSmall || !options.Relay.IsOn || !_active.TryAdd(session.Digest, session))
        {
            return await fetch(null);
        }

        try
        {
            await using var timer = time.CreateTimer(_ => Beat(session), null, TransferTiming.Heartbeat, TransferTiming.Heartbeat);
            return await fetch(session);
        }
        finally
        {
            overlay.Node?.ReportLease(session.Key, LeasePhase.Released, session.Received);
            _active.TryRemove(session.Digest, out _);
            failures.Clear(JobName, session.Digest.ToString());
        }
    }

    /// <summary>Trackers know no holders under this key. So each zone has a tree, whose gateway finds the nearest ones.</summary>
    private DirectoryKey KeyOf(Digest digest) => DirectoryKey.OfName($"background {digest} {overlay.Zone}");

    /// <summary>Does not throw: the disposal of a timer would wait for ever for a callback that has.</summary>
    private void Beat(BlobSession session)
    {
        try
        {
            Heartbeat(session);
            failures.Clear(JobName, session.Digest.ToString());
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            failures.RecordOnce(JobName, session.Digest.ToString(), exception);
        }
    }

    private void Heartbeat(BlobSession session)
    {
        session.Writeback.Advance(session.Ingest);
        if (session is { Role.State: BlobState.Gateway, IsLive: true })
        {
            // A tracker compares the progress of gateways before it allows one more.
            overlay.Node?.ReportLease(session.Key, LeasePhase.Fetching, session.Fetched);
        }
    }
}
