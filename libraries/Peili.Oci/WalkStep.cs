namespace Peili.Oci;

/// <summary>A manifest or an index that an <see cref="ImageWalk"/> has reached, and the way to it.</summary>
/// <param name="Descriptor">The manifest or index.</param>
/// <param name="Platform">What its entry says that it is for; null for the image's target, and if the entry does not say.</param>
/// <param name="Indexes">The indexes that lead to it, the outermost first.</param>
public sealed record WalkStep(Descriptor Descriptor, Platform? Platform, IReadOnlyList<Descriptor> Indexes);
