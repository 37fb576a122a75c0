namespace Peili.NodeAgent.Common.Protocol;

/// <summary>What stands after <c>manifests/</c> or <c>blobs/</c>: a digest, or a tag (OCI distribution specification, "Pulling manifests").</summary>
internal readonly record struct RegistryReference(Digest? Digest, string? Tag)
{
    public override string ToString() => Digest is { } digest ? digest.ToString() : Tag ?? string.Empty;
}
