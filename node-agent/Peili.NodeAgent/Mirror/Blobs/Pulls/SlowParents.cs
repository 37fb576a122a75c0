using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// The record of nodes that have sent too slowly, for a minute each. A node with a thin link of its own finds every peer slow, so a
/// peer is only suspected at first. Thread-safe.
/// <code>
/// suspected   it has lost time against the registry       asked last among holders, and not at all by a pull that has left it
/// confirmed   by a link test, by a gain after leaving it, logged, told to children, and left out of chains
///             or by a parent
/// </code>
/// </summary>
internal sealed partial class SlowParents(TimeProvider time, ILogger<SlowParents> logger)
{
    private const int MaxEntries = 256;

    /// <summary>containerd writes in steps, so fewer bytes show no rate.</summary>
    private const long MinSample = 2 * TransferLimits.IngestStep;

    private readonly Lock _lock = new();
    private readonly Dictionary<Peer, Entry> _entries = [];

    /// <summary>Returns true if a peer is suspected or confirmed.</summary>
    public bool Contains(Peer peer) => List(_ => true).Contains(peer.Name);

    public List<string> ListConfirmed() => List(entry => entry.IsConfirmed);

    /// <summary>Returns the confirmed peers that a pull has left.</summary>
    public List<string> ListConfirmed(Pull pull) => List(entry => entry.IsConfirmed && entry.LeftBy.ContainsKey(pull));

    public List<string> ListLeft(Pull pull) => List(entry => entry.LeftBy.ContainsKey(pull));

    /// <param name="peer">The peer.</param>
    /// <param name="leftBy">The pull that goes on without it; null if none does.</param>
    public void Suspect(Peer peer, Pull? leftBy = null)
    {
        lock (_lock)
        {
            Add(peer, leftBy);
        }
    }

    /// <inheritdoc cref="Suspect"/>
    public void Confirm(Peer peer, Pull leftBy)
    {
        lock (_lock)
        {
            MarkConfirmed(peer, Add(peer, leftBy));
        }
    }

    /// <summary>Forgets old entries, and confirms the peers without which a pull has become much faster.</summary>
    public void Review()
    {
        lock (_lock)
        {
            foreach (var (peer, entry) in _entries)
            {
                if (time.GetElapsedTime(entry.AddedAt) >= TransferTiming.Retries)
                {
                    _entries.Remove(peer);
                }
                else if (entry.LeftBy.Any(departure => HasGained(departure.Key, departure.Value)))
                {
                    MarkConfirmed(peer, entry);
                }
            }
        }
    }

    private static bool HasGained(Pull pull, Departure departure)
    {
        var bytes = pull.TotalBytes - departure.Bytes;
        var elapsed = pull.Elapsed - departure.Elapsed;
        var rateBefore = Math.Max(departure.Bytes / departure.Elapsed.TotalSeconds, FetchPolicy.MinMeasurableRate);

        // A gain that comes much later has another cause.
        return bytes >= MinSample && elapsed < TransferTiming.Attempt && bytes / elapsed.TotalSeconds >= FetchPolicy.MinGain * rateBefore;
    }

    private List<string> List(Func<Entry, bool> isWanted)
    {
        lock (_lock)
        {
            Review();
            return [.. _entries.Where(entry => isWanted(entry.Value)).Select(entry => entry.Key.Name)];
        }
    }

    private Entry Add(Peer peer, Pull? leftBy)
    {
        Review();
        if (!_entries.TryGetValue(peer, out var entry))
        {
            if (_entries.Count >= MaxEntries)
            {
                _entries.Remove(_entries.MinBy(other => other.Value.AddedAt).Key);
            }

            entry = new Entry(time.GetTimestamp());
            _entries[peer] = entry;
        }

        if (leftBy is not null)
        {
            entry.LeftBy.TryAdd(leftBy, new Departure(leftBy.Elapsed, leftBy.TotalBytes));
        }

        return entry;
    }

    private void MarkConfirmed(Peer peer, Entry entry)
    {
        if (!entry.IsConfirmed)
        {
            entry.IsConfirmed = true;
            LogConfirmed(peer);
        }
    }

    [LoggerMessage(EventId = 437, Level = LogLevel.Information, Message = "Peer {Peer} is slow. Preferring other peers for 1 min")]
    private partial void LogConfirmed(Peer peer);

    /// <summary>The age and the bytes of a pull when it left a peer.</summary>
    private sealed record Departure(TimeSpan Elapsed, long Bytes);

    private sealed class Entry(long addedAt)
    {
        public long AddedAt => addedAt;

        public bool IsConfirmed { get; set; }

        public Dictionary<Pull, Departure> LeftBy { get; } = [];
    }
}
