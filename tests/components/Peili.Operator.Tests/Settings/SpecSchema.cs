using System.Text.Json.Nodes;

namespace Peili.Operator.Tests.Settings;

/// <summary>Derives changes of a spec from the schema of its CRD.</summary>
internal static class SpecSchema
{
    /// <summary>Returns a partial spec for each value of an enumeration or boolean, except the default and those inside lists.</summary>
    public static IEnumerable<JsonNode> ListChoices(JsonNode schema)
    {
        if (schema["properties"] is JsonObject fields)
        {
            return fields.SelectMany(field => ListChoices(field.Value!).Select(value => new JsonObject { [field.Key] = value }));
        }

        var values = (string?)schema["type"] == "boolean" ? new JsonArray(true, false) : schema["enum"]?.AsArray() ?? [];
        return values.Where(value => !JsonNode.DeepEquals(value, schema["default"])).Select(value => value!.DeepClone());
    }

    /// <summary>Returns the paths of the fields, at any depth, that none of the examples sets.</summary>
    public static IEnumerable<string> FindUnset(JsonNode schema, JsonNode[] examples, string path = "spec")
    {
        if (examples.Length == 0)
        {
            return [path];
        }

        if (schema["items"] is { } item)
        {
            return FindUnset(item, [.. examples.SelectMany(list => list.AsArray()).OfType<JsonNode>()], $"{path}[]");
        }

        var fields = schema["properties"]?.AsObject() ?? [];
        return fields.SelectMany(field => FindUnset(field.Value!, ValuesOf(field.Key), $"{path}.{field.Key}"));

        JsonNode[] ValuesOf(string name) => [.. examples.Select(example => example[name]).OfType<JsonNode>()];
    }
}
