namespace Peili.Containerd;

/// <summary>The difference between two snapshots, so that a reader need not compare all blobs for each new image.</summary>
/// <param name="Blobs">The blobs that may have come, gone or changed. Null after a full list, when any blob may have.</param>
/// <param name="Discarding">The manifests among them whose layers containerd discards, with the number of Peili's labels on each.</param>
public sealed record ContentChanges(IReadOnlyCollection<Digest>? Blobs, IReadOnlyDictionary<Digest, int> Discarding);
