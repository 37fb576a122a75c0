namespace Peili.Oci;

/// <summary>An entry of an index.</summary>
/// <param name="Descriptor">A manifest, or another index.</param>
/// <param name="Platform">What the index says that it is for; null if it does not say.</param>
public sealed record IndexEntry(Descriptor Descriptor, Platform? Platform)
{
    /// <summary>True if its platform has <c>os.features</c>, as an EROFS image does. No node offers any.</summary>
    public bool NeedsOsFeatures { get; init; }
}
