using System.Text.Json.Nodes;
using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>The forms that a descriptor has in an archive.</summary>
internal static class ArchiveDescriptors
{
    public static Descriptor Describe(string mediaType, byte[] content) => new(mediaType, Digest.Compute(content), content.Length);

    /// <summary>Returns the blob's path in an OCI layout.</summary>
    public static string ToLayoutPath(this Descriptor blob) => $"blobs/sha256/{blob.Digest.Hex}";

    public static JsonObject ToJson(this Descriptor blob) =>
        new() { ["mediaType"] = blob.MediaType, ["digest"] = blob.Digest.ToString(), ["size"] = blob.Size };
}
