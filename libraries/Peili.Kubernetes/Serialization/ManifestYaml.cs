using System.Globalization;
using System.Reflection;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.RepresentationModel;

namespace Peili.Kubernetes.Serialization;

/// <summary>
/// Reads manifests as JSON. They are Peili's own files, so there are no limits and no floats.
/// </summary>
public static class ManifestYaml
{
    private const int MaxOctalDigits = 10;

    /// <summary>Returns each document of an embedded file.</summary>
    public static IReadOnlyList<JsonObject> Read(Assembly assembly, string name)
    {
        ArgumentNullException.ThrowIfNull(assembly);
        using var reader = new StreamReader(assembly.GetManifestResourceStream(name) ?? throw new FileNotFoundException(null, name));
        return ReadDocuments(reader);
    }

    /// <summary>Returns each document of a file.</summary>
    public static IReadOnlyList<JsonObject> Read(string path)
    {
        using var reader = File.OpenText(path);
        return ReadDocuments(reader);
    }

    /// <summary>Also converts parts of users' files, which must have passed BoundedYamlParser. Floats become text.</summary>
    internal static JsonNode? ToJson(YamlNode node) => node switch
    {
        YamlMappingNode mapping => new JsonObject(
            mapping.Children.Select(child => KeyValuePair.Create(child.Key.ToString(), ToJson(child.Value)))),
        YamlSequenceNode sequence => new JsonArray([.. sequence.Children.Select(ToJson)]),
        YamlScalarNode { Style: ScalarStyle.Plain, Value: { } text } => ParsePlain(text),
        _ => JsonValue.Create(((YamlScalarNode)node).Value),
    };

    private static List<JsonObject> ReadDocuments(TextReader reader)
    {
        var stream = new YamlStream();
        stream.Load(reader);
        return [.. stream.Documents.Select(document => ToJson(document.RootNode)!.AsObject())];
    }

    private static JsonValue? ParsePlain(string text) => text switch
    {
        "" or "~" or "null" => null,
        "true" or "false" => JsonValue.Create(text == "true"),
        ['0', _, ..] when text.Length <= MaxOctalDigits && text.All(digit => char.IsBetween(digit, '0', '7')) =>
            JsonValue.Create(Convert.ToInt32(text, 8)),
        _ when int.TryParse(text, CultureInfo.InvariantCulture, out var number) => JsonValue.Create(number),
        _ when long.TryParse(text, CultureInfo.InvariantCulture, out var number) => JsonValue.Create(number),
        _ => JsonValue.Create(text),
    };
}
