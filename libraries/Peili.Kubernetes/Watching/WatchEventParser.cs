using System.Runtime.InteropServices;
using System.Text.Json;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Watching;

/// <summary>Reads one line of a watch: <c>{"type":"ADDED","object":{...}}</c>.</summary>
internal static class WatchEventParser
{
    /// <exception cref="JsonException">It is no event, or its object is none.</exception>
    public static WatchEvent<T> Parse<T>(ReadOnlyMemory<byte> line, ResourceKind<T> kind)
        where T : ApiObject
    {
        using var document = JsonFields.Parse(line);
        var type = TypeOf(document.RootElement.Text("type"));
        if (document.RootElement.Field("object") is not { ValueKind: JsonValueKind.Object } content)
        {
            throw new JsonException("an event must have an object");
        }

        if (type == WatchEventType.Error)
        {
            return new WatchEvent<T>(type, null, null, content.Deserialize(ModelJson.Default.V1Status));
        }

        // A bookmark has only a version, whatever the kind's record requires.
        var changed = type == WatchEventType.Bookmark ? null : ObjectReader.Read(JsonMarshal.GetRawUtf8Value(content), kind);
        var version = content.Field("metadata").Text("resourceVersion");
        return new WatchEvent<T>(
            type, changed, version ?? throw new JsonException("an event's object must have metadata.resourceVersion"), null);
    }

    private static WatchEventType TypeOf(string? name) => name switch
    {
        "ADDED" => WatchEventType.Added,
        "MODIFIED" => WatchEventType.Modified,
        "DELETED" => WatchEventType.Deleted,
        "BOOKMARK" => WatchEventType.Bookmark,
        "ERROR" => WatchEventType.Error,
        _ => throw new JsonException($"\"{name}\" is no type of an event"),
    };
}
