using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Peili.Kubernetes.Serialization;

namespace Peili.Delivery.Images;

/// <summary>An OCI descriptor: a manifest, an index, a config or a layer.</summary>
internal sealed record Descriptor(string MediaType, string Digest, long Size)
{
    public const string OciIndex = "application/vnd.oci.image.index.v1+json";
    public const string OciManifest = "application/vnd.oci.image.manifest.v1+json";
    public const string DigestPrefix = "sha256:";

    /// <summary>Its path in an OCI layout.</summary>
    public string Path => $"blobs/sha256/{Digest[DigestPrefix.Length..]}";

    public static Descriptor Of(string mediaType, byte[] content) =>
        new(mediaType, FormatDigest(SHA256.HashData(content)), content.Length);

    public static string FormatDigest(byte[] sha256) => DigestPrefix + Convert.ToHexStringLower(sha256);

    public static bool IsDigest(string text) => text.Length == DigestPrefix.Length + 64
        && text.StartsWith(DigestPrefix, StringComparison.Ordinal) && text[DigestPrefix.Length..].All(char.IsAsciiHexDigitLower);

    /// <summary>Reads a descriptor from an index or a manifest. Returns null if it lacks a size or a SHA-256 digest.</summary>
    public static Descriptor? Read(JsonElement json)
    {
        var digest = json.Text("digest") ?? "";
        var size = json.Field("size");
        return IsDigest(digest) && size.ValueKind == JsonValueKind.Number && size.TryGetInt64(out var bytes) && bytes >= 0
            ? new Descriptor(json.Text("mediaType") ?? "", digest, bytes)
            : null;
    }

    public JsonObject ToJson() => new() { ["mediaType"] = MediaType, ["digest"] = Digest, ["size"] = Size };
}
