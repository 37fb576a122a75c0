using System.Security.Cryptography;

namespace Peili.Kubectl.Archives;

/// <summary>An OCI descriptor: a manifest, an index, a config or a layer.</summary>
internal sealed record Blob(string MediaType, string Digest, long Size)
{
    public const string OciIndex = "application/vnd.oci.image.index.v1+json";
    public const string OciManifest = "application/vnd.oci.image.manifest.v1+json";
    public const string DigestPrefix = "sha256:";

    /// <summary>Its path in an OCI layout.</summary>
    public string Path => $"blobs/sha256/{Digest[DigestPrefix.Length..]}";

    public static Blob Of(string mediaType, byte[] content) => new(mediaType, FormatDigest(SHA256.HashData(content)), content.Length);

    public static string FormatDigest(byte[] sha256) => DigestPrefix + Convert.ToHexStringLower(sha256);

    public static bool IsDigest(string text) => text.Length == DigestPrefix.Length + 64
        && text.StartsWith(DigestPrefix, StringComparison.Ordinal) && text[DigestPrefix.Length..].All(char.IsAsciiHexDigitLower);
}
