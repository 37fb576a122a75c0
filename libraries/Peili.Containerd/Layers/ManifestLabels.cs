namespace Peili.Containerd.Layers;

/// <summary>The blobs that the garbage-collection labels of an image manifest refer to.</summary>
/// <param name="Ours">The targets of Peili's labels.</param>
/// <param name="Others">The targets of all other labels: the config, and the layers unless containerd discards them.</param>
public sealed record ManifestLabels(IReadOnlySet<Digest> Ours, IReadOnlySet<Digest> Others);
