using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>A request to upload an image.</summary>
public sealed record LoadedUpload
{
    /// <summary>Image to upload. The agent accepts only its blobs.</summary>
    public required LoadedContent Content { get; init; }

    /// <summary>SHA-256 digest of a random token. The agent accepts blobs only together with the token.</summary>
    [Length(71)]
    public required string TokenDigest { get; init; }
}
