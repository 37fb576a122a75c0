namespace Peili.Oci;

/// <summary>An entry of an index.</summary>
/// <param name="Descriptor">A manifest, or another index.</param>
/// <param name="Platform">What the index says that it is for; null if it does not say.</param>
public sealed record IndexEntry(Descriptor Descriptor, Platform? Platform);
