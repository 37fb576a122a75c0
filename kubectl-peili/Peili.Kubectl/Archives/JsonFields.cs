using System.Text.Json;
using System.Text.Json.Nodes;

namespace Peili.Kubectl.Archives;

/// <summary>Reads JSON that may have any form. A field of another type counts as absent.</summary>
internal static class JsonFields
{
    public static JsonElement Field(this JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var value) ? value : default;

    public static string Text(this JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    public static JsonElement[] Items(this JsonElement value) => value.ValueKind == JsonValueKind.Array ? [.. value.EnumerateArray()] : [];

    /// <exception cref="InvalidDataException">It is not a descriptor with a SHA-256 digest.</exception>
    public static Blob ToBlob(this JsonElement descriptor)
    {
        var digest = descriptor.Field("digest").Text();
        var size = descriptor.Field("size");
        return Blob.IsDigest(digest) && size.ValueKind == JsonValueKind.Number && size.TryGetInt64(out var bytes) && bytes >= 0
            ? new Blob(descriptor.Field("mediaType").Text(), digest, bytes)
            : throw new InvalidDataException($"the descriptor of \"{ArchivePath.Printable(digest)}\" lacks a size or a SHA-256 digest");
    }

    /// <summary>The fields of a descriptor, to be written.</summary>
    public static JsonObject ToJson(this Blob blob) =>
        new() { ["mediaType"] = blob.MediaType, ["digest"] = blob.Digest, ["size"] = blob.Size };
}
