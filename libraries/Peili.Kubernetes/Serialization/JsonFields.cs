using System.Text.Json;
using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Serialization;

/// <summary>Reads JSON that has no record: the envelopes of lists and watch events, and objects of any kind.</summary>
public static class JsonFields
{
    /// <exception cref="JsonException">It is no JSON.</exception>
    internal static JsonDocument Parse(ReadOnlyMemory<byte> json) => JsonDocument.Parse(json, new JsonDocumentOptions { MaxDepth = 256 });

    /// <summary>A field of an object; undefined if it is missing or the element is no object.</summary>
    public static JsonElement Field(this JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var field) ? field : default;

    /// <summary>A field that the object's record does not name; undefined if it is missing.</summary>
    public static JsonElement Field(this ApiObject item, string name) =>
        item?.Unknown is { } fields && fields.TryGetValue(name, out var field) ? field : default;

    /// <summary>The entries of <c>managedFields</c>; none if a cache has dropped them.</summary>
    public static IEnumerable<JsonElement> ManagedFields(this ObjectMeta metadata) =>
        metadata?.Unknown is { } fields && fields.TryGetValue("managedFields", out var entries) ? entries.Items() : [];

    /// <summary>The items of an array field; none if it is missing or no array.</summary>
    public static IEnumerable<JsonElement> Items(this JsonElement element, string name) => element.Field(name).Items();

    /// <summary>The items of an array; none if the element is no array.</summary>
    public static IEnumerable<JsonElement> Items(this JsonElement element) =>
        element.ValueKind == JsonValueKind.Array ? element.EnumerateArray() : Enumerable.Empty<JsonElement>();

    /// <summary>The items of an array field as strings. An item of another type is empty.</summary>
    public static string[] Texts(this JsonElement element, string name) =>
        [.. element.Items(name).Select(item => item.ValueKind == JsonValueKind.String ? item.GetString()! : "")];

    /// <summary>A string field; null if it is missing, empty or no string.</summary>
    public static string? Text(this JsonElement element, string name) => TextOf(element.Field(name));

    /// <summary>The same for a field that the object's record does not name.</summary>
    public static string? Text(this ApiObject item, string name) => TextOf(item.Field(name));

    private static string? TextOf(JsonElement field) =>
        field.ValueKind == JsonValueKind.String && field.GetString() is { Length: > 0 } text ? text : null;
}
