namespace Peili.Fetching.Tests.Simulation;

/// <summary>One direction of a network link. Its flows take turns, block by block.</summary>
/// <param name="rate">Bytes a second.</param>
/// <param name="roundTrip">The time that it adds to a round trip.</param>
internal sealed class Link(double rate, TimeSpan roundTrip = default)
{
    private long _busyUntil;

    /// <summary>Bytes a second.</summary>
    public double Rate { get; set; } = rate;

    public TimeSpan RoundTrip { get; set; } = roundTrip;

    /// <summary>The bytes of bodies that it has carried.</summary>
    public long Bytes { get; set; }

    /// <summary>Queues a block, and returns the timestamp at which it has passed.</summary>
    public long Enqueue(int bytes, long now)
    {
        Bytes += bytes;
        _busyUntil = Math.Max(_busyUntil, now) + TimeSpan.FromSeconds(bytes / Rate).Ticks;
        return _busyUntil;
    }
}
