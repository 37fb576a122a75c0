namespace Peili.NodeAgent.Features.Placing;

/// <summary>No peer delivers a part of an image.</summary>
internal sealed class BlobMissingException(Digest digest) : IOException($"no peer delivers {digest}")
{
    public Digest Digest => digest;
}
