using Peili.LocalCluster.Network;

namespace Peili.Bench.Field;

/// <summary>A network that clusters run in. The nodes of a zone are close to each other.</summary>
/// <param name="Name">Its name in rows and keys.</param>
/// <param name="Zones">The number of zones, over which the nodes are spread evenly.</param>
/// <param name="ImageBytes">The size of what a node pulls in one row.</param>
/// <param name="Uplink">Creates the link to the registry, which all nodes share.</param>
/// <param name="BetweenZones">Creates the link between the zones.</param>
internal sealed record FieldNetwork(string Name, int Zones, long ImageBytes, Func<WideAreaLink> Uplink, Func<WideAreaLink>? BetweenZones)
{
    private const long Mbit = 1_000_000;

    public static IReadOnlyList<FieldNetwork> All { get; } =
    [
        new("rack", 1, 12_000_000, Link(20, 100 * Mbit), null),
        new("zones", 3, 12_000_000, Link(40, 100 * Mbit), Link(2, 1000 * Mbit)),
        new("regions", 2, 12_000_000, Link(40, 100 * Mbit), Link(80, 10 * Mbit, loss: 0.001)) { HasThinInterconnect = true },
        new("edge", 1, 1_000_000, Link(150, 2 * Mbit), null),
    ];

    /// <summary>True if the registry is faster than the link between zones, so that each zone may download its own copy.</summary>
    public bool HasThinInterconnect { get; init; }

    private static Func<WideAreaLink> Link(int roundTripMilliseconds, long bitsPerSecond, double loss = 0) =>
        () => new WideAreaLink(TimeSpan.FromMilliseconds(roundTripMilliseconds), loss, bitsPerSecond);
}
