namespace Peili.LocalCluster.Network;

/// <summary>A link of a <see cref="WideAreaNetwork"/>. All pairs of machines that use it share its rate, in each direction.</summary>
/// <param name="roundTrip">Each packet is delayed by half of it.</param>
/// <param name="loss">The share of packets that are dropped; 1 cuts the link.</param>
/// <param name="bitsPerSecond">The rate; null for no limit.</param>
public sealed class WideAreaLink(TimeSpan roundTrip, double loss = 0, long? bitsPerSecond = null)
{
    /// <summary>A packet that would queue for longer is dropped, as in a router.</summary>
    private static readonly TimeSpan s_maxQueue = TimeSpan.FromMilliseconds(100);

    private readonly TimeSpan[] _busyUntil = new TimeSpan[2];
    private long _bytes;

    /// <summary>The bytes that have crossed it in both directions, with their IP headers.</summary>
    public long Bytes => Interlocked.Read(ref _bytes);

    /// <summary>Returns the time at which a packet arrives; null if it is dropped. For one thread at a time.</summary>
    internal TimeSpan? Transmit(int length, bool isForward, TimeSpan now)
    {
        ref var busyUntil = ref _busyUntil[isForward ? 0 : 1];
        if (Random.Shared.NextDouble() < loss || busyUntil - now > s_maxQueue)
        {
            return null;
        }

        busyUntil = (busyUntil > now ? busyUntil : now) + TimeSpan.FromSeconds(8.0 * length / bitsPerSecond ?? 0);
        Interlocked.Add(ref _bytes, length);
        return busyUntil + (roundTrip / 2);
    }
}
