namespace Peili.Fetching.Tests.Simulation;

/// <summary>The way of a response's bytes.</summary>
/// <param name="clock">The clock.</param>
/// <param name="links">The links that it crosses.</param>
/// <param name="isCut">Returns true while all packets are lost.</param>
internal sealed class Route(VirtualClock clock, Link[] links, Func<bool> isCut)
{
    private const int PacketSize = 1400;
    private const double BlockSeconds = 0.02;

    public TimeSpan RoundTrip => TimeSpan.FromTicks(links.Sum(link => link.RoundTrip.Ticks));

    /// <summary>The bytes that arrive at once.</summary>
    public int BlockSize => (int)Math.Max(PacketSize, links.Min(link => link.Rate) * BlockSeconds);

    public bool IsCut => isCut();

    /// <summary>Returns the route of one connection, which can lose all its packets while others work.</summary>
    public Route CutWhile(Func<bool> condition) => new(clock, links, () => isCut() || condition());

    /// <summary>Takes the time of a request's or a response's headers.</summary>
    public async Task CrossAsync(CancellationToken cancellationToken)
    {
        await WaitWhileCutAsync(cancellationToken);
        await clock.DelayAsync(RoundTrip / 2, cancellationToken);
    }

    /// <summary>Takes the time of one block of a body.</summary>
    public async Task CarryAsync(int bytes, CancellationToken cancellationToken)
    {
        await WaitWhileCutAsync(cancellationToken);
        var now = clock.GetTimestamp();
        var passedAt = links.Max(link => link.Enqueue(bytes, now));
        await clock.DelayAsync(TimeSpan.FromTicks(passedAt - now), cancellationToken);
    }

    private async Task WaitWhileCutAsync(CancellationToken cancellationToken)
    {
        while (IsCut)
        {
            // TCP's shortest retransmission timeout.
            await clock.DelayAsync(TimeSpan.FromMilliseconds(200), cancellationToken);
        }
    }
}
