using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>A layer, config, manifest or index of a loaded image.</summary>
public sealed record LoadedBlob
{
    /// <summary>Digest of the blob.</summary>
    [Length(71)]
    public required string Digest { get; init; }

    /// <summary>Size of the blob in bytes.</summary>
    [Range(0, LoadedContent.MaxBytes)]
    public required long Size { get; init; }
}
