using System.Globalization;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using System.Text.RegularExpressions;
using Peili.Kubernetes.Models;

namespace Peili.Kubernetes.Rest;

/// <summary>
/// Reads one object of the API. A newer version of its definition can allow values that the record does not support. Such fields are skipped and listed in
/// <see cref="ApiObject.Unreadable"/>, so that one object never stops a list or a watch.
/// </summary>
internal static partial class ObjectReader
{
    private const int MaxDepth = 256;

    /// <exception cref="JsonException">The text is no JSON object, or its metadata does not fit the record.</exception>
    public static T Read<T>(ReadOnlySpan<byte> json, ResourceKind<T> kind)
        where T : ApiObject
    {
        try
        {
            return JsonSerializer.Deserialize(json, kind.TypeInfo) ?? throw new JsonException("an object must not be null");
        }
        catch (JsonException exception) when (CanSkip(exception))
        {
            return ReadRest(json, kind.TypeInfo, exception);
        }
    }

    private static T ReadRest<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> typeInfo, JsonException exception)
        where T : ApiObject
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        var content = JsonNode.Parse(ref reader)!;
        var skipped = new List<string>();
        while (true)
        {
            // Each round removes a field, so this ends.
            Remove(content, exception.Path!);
            skipped.Add(exception.Path![2..]);
            try
            {
                return content.Deserialize(typeInfo)! with { Unreadable = skipped };
            }
            catch (JsonException next) when (CanSkip(next))
            {
                exception = next;
            }
        }
    }

    /// <summary>Metadata is the same in every version, and an object without it has no identity.</summary>
    private static bool CanSkip(JsonException exception) =>
        exception.Path is { Length: > 2 } path && path.StartsWith("$.", StringComparison.Ordinal) && !path.StartsWith("$.metadata", StringComparison.Ordinal);

    private static void Remove(JsonNode content, string path)
    {
        var steps = Steps().Matches(path);
        var owner = content;
        foreach (var step in steps.SkipLast(1))
        {
            owner = step.Groups["index"] is { Success: true } index ? owner[Number(index)]! : owner[step.Groups["name"].Value]!;
        }

        if (steps[^1].Groups["index"] is { Success: true } last)
        {
            owner.AsArray().RemoveAt(Number(last));
        }
        else
        {
            owner.AsObject().Remove(steps[^1].Groups["name"].Value);
        }

        static int Number(Group group) => int.Parse(group.ValueSpan, CultureInfo.InvariantCulture);
    }

    // As in $.spec.labels['example.com/a'][0].name
    [GeneratedRegex(@"\['(?<name>.*?)'\]|\[(?<index>[0-9]+)\]|\.(?<name>[^.\[]+)", RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Steps();
}
