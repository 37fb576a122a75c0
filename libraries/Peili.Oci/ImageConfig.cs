using System.Text.Json;

namespace Peili.Oci;

/// <summary>What Peili needs of an image's config.</summary>
/// <param name="Platform">Null if the config names no architecture, as that of an artifact.</param>
/// <param name="DiffIds">The digests of the uncompressed layers as written, the lowest first; null if it has none, as an artifact.</param>
public sealed record ImageConfig(Platform? Platform, IReadOnlyList<string>? DiffIds)
{
    /// <summary>Reads a config. Any JSON is one, because artifacts have configs of their own.</summary>
    /// <exception cref="InvalidDataException">It is no JSON.</exception>
    public static ImageConfig Parse(ReadOnlyMemory<byte> json)
    {
        try
        {
            using var document = JsonDocument.Parse(json);
            var root = document.RootElement;
            var platform = new Platform(Text(Field(root, "os")), Text(Field(root, "architecture")), Text(Field(root, "variant")));
            var diffIds = Field(Field(root, "rootfs"), "diff_ids");
            return new ImageConfig(
                platform.Architecture.Length > 0 ? platform : null,
                diffIds.ValueKind == JsonValueKind.Array ? [.. diffIds.EnumerateArray().Select(Text)] : null);
        }
        catch (Exception malformed) when (malformed is JsonException or InvalidOperationException)
        {
            // The second is thrown for a string that is not valid Unicode.
            throw new InvalidDataException($"the config is not valid JSON: {malformed.Message}", malformed);
        }
    }

    private static JsonElement Field(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var value) ? value : default;

    private static string Text(JsonElement value) => value.ValueKind == JsonValueKind.String ? value.GetString()! : "";
}
