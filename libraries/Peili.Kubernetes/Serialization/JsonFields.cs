using System.Text.Json;

namespace Peili.Kubernetes.Serialization;

/// <summary>Reads the envelopes of lists and watch events.</summary>
internal static class JsonFields
{
    /// <exception cref="JsonException">It is no JSON.</exception>
    public static JsonDocument Parse(ReadOnlyMemory<byte> json) => JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = 256 });

    /// <summary>A field of an object; undefined if it is missing or the element is no object.</summary>
    public static JsonElement Field(this JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var field) ? field : default;

    /// <summary>A string field; null if it is missing, empty or no string.</summary>
    public static string? Text(this JsonElement element, string name) =>
        element.Field(name) is { ValueKind: JsonValueKind.String } field && field.GetString() is { Length: > 0 } text ? text : null;
}
