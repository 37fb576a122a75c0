namespace Peili.Overlay;

/// <summary>Which members track a slot: rendezvous over ready members, not all in one zone, zone spread bounded by load.</summary>
internal static class PlacementRule
{
    /// <summary>Part of each member's record and of the placement's hash. All members must place alike.</summary>
    public const uint Version = 1;

    /// <summary>Trackers of a slot.</summary>
    public const int Replicas = 3;

    /// <summary>A member index that is nobody.</summary>
    public const ushort Nobody = ushort.MaxValue;
}
