namespace Peili.NodeAgent.Features.LoadedImages;

/// <summary>The result of one pass over an image.</summary>
internal sealed class CollectedImage
{
    /// <summary>All blobs that are known to belong to it.</summary>
    public HashSet<Digest> Blobs { get; } = [];

    /// <summary>Their size in bytes.</summary>
    public long Size { get; set; }

    /// <summary>Those that neither this node nor a peer has.</summary>
    public List<Descriptor> Missing { get; } = [];
}
