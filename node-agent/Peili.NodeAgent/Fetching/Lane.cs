using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.Fetching;

/// <summary>One stream of several that fetch a blob: it asks its node for one stretch after the other.</summary>
/// <param name="peer">The node.</param>
/// <param name="time">The clock.</param>
internal sealed class Lane(Peer peer, TimeProvider time) : IDisposable
{
    /// <summary>A request's stretch is meant to take so long: the pause between two is a small part of that.</summary>
    private const double StretchSeconds = 0.04;
    private const int Shortest = 512 * 1024;
    private const int Longest = 2 * 1024 * 1024;

    // Neither linked nor timed, so nothing is lost when it is left to the garbage collector; to dispose it would race with whoever cuts.
    private readonly CancellationTokenSource _cut = new();
    private double _busySeconds;
    private long _bytes;
    private long _since;

    public Peer Peer => peer;

    /// <summary>What it fetches; null while there is nothing to fetch.</summary>
    public Stretch? Stretch { get; private set; }

    /// <summary>Whether it ends after the stretch that it has.</summary>
    public bool IsRetired { get; set; }

    public StallWatch Watch { get; } = new(time);

    /// <summary>Fires when it is cut off.</summary>
    public CancellationToken Token => _cut.Token;

    /// <summary>Bytes a second while it had something to fetch; 0 before it has fetched a stretch.</summary>
    public double Rate => Volatile.Read(ref _bytes) / Math.Max(0.001, Volatile.Read(ref _busySeconds));

    /// <summary>What it has fetched, without the stretch that it is at.</summary>
    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>How long it has been at its stretch.</summary>
    public TimeSpan Elapsed => time.GetElapsedTime(Volatile.Read(ref _since));

    /// <summary>How long its next stretch should be.</summary>
    public int NextLength => (int)Math.Clamp(Rate * StretchSeconds, Shortest, Longest);

    public void Begin(Stretch stretch)
    {
        Volatile.Write(ref _since, time.GetTimestamp());
        Stretch = stretch;
    }

    public void End()
    {
        if (Stretch is { } stretch)
        {
            _busySeconds += Elapsed.TotalSeconds;
            _bytes += stretch.Filled - stretch.Start;
            Stretch = null;
        }
    }

    /// <summary>Ends it now.</summary>
    public void Cut()
    {
        _cut.Cancel();
        Watch.Cut();
    }

    public void Dispose() => Watch.Dispose();
}
