namespace Peili.NodeAgent.Staging;

/// <summary>No peer delivers a part of an image.</summary>
internal sealed class BlobMissingException(Digest digest) : Exception($"no peer delivers {digest}");
