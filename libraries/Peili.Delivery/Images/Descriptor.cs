namespace Peili.Delivery.Images;

/// <summary>An OCI descriptor: an index, a manifest, a config or a layer.</summary>
internal sealed record Descriptor(string MediaType, string Digest, long Size);
