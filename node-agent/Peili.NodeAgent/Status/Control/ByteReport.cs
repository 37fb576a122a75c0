using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.NodeAgent.Status.Control;

/// <summary>
/// The byte counters in the agent's status. It remembers what the operator has counted, so that the bytes of a new agent, and those
/// between two leaders, count exactly once.
/// </summary>
internal sealed class ByteReport(TransferStatistics transfers, IOverlayHost overlay, TimeProvider time) : IStatusSource
{
    /// <summary>Every member hears each announcement. In a larger cluster the counters wait for the operator's periodic query.</summary>
    private const int MaxMembersForAnnouncements = 100;

    /// <summary>However busy its nodes are, a cluster announces ten changes a second at most.</summary>
    private static readonly TimeSpan s_holdPerMember = TimeSpan.FromMilliseconds(100);

    private readonly ulong _start = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
    private readonly long _since = time.GetUtcNow().ToUnixTimeMilliseconds();
    private RegistryBytes[] _counted = [];
    private long _lastTotal;
    private long _announcedTotal;
    private long _announcedAt = time.GetTimestamp();

    public void AddEssentials(StatusReply status)
    {
        // Counters change with each block, so only TryAnnounce announces them.
    }

    public void AddDetails(StatusRequest request, StatusReply status)
    {
        RegistryBytes[] registries = [.. transfers.Registries.All.Select(registry => BytesOf(registry.Key, registry.Value))];
        status.Bytes = new Bytes
        {
            FromPeers = transfers.PeerBytes,
            FromRelay = transfers.RelayBytes,
            ToPeers = transfers.UploadedBytes,
            FromLocal = transfers.LocalBytes,
            FromUpstream = transfers.Registries.Total(TransferSource.None),
            Start = _start,
            Since = _since,
            Registries = { registries },
        };
        if (request.CountsBytes)
        {
            status.Bytes.Counted.AddRange(Interlocked.Exchange(ref _counted, registries));
        }
    }

    /// <summary>Returns true once after a pull, when the counters have come to rest.</summary>
    public bool TryAnnounce()
    {
        var total = transfers.PeerBytes + transfers.LocalBytes + transfers.Registries.Total(TransferSource.None);
        var isAtRest = total == _lastTotal;
        _lastTotal = total;
        if (!isAtRest || total == _announcedTotal)
        {
            return false;
        }

        var members = overlay.Node?.CountMembers()[MemberState.Alive] ?? 0;
        if (time.GetElapsedTime(_announcedAt) < s_holdPerMember * members)
        {
            return false;
        }

        _announcedTotal = total;
        _announcedAt = time.GetTimestamp();
        return members <= MaxMembersForAnnouncements;
    }

    private static RegistryBytes BytesOf(string registry, SourceBytes bytes) => new()
    {
        Host = registry,
        Local = bytes[TransferSource.Local],
        Peer = bytes[TransferSource.Peer],
        Relay = bytes[TransferSource.Relay],
        Upstream = bytes[TransferSource.None],
    };
}
