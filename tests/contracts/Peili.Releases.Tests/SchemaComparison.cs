using System.Globalization;
using System.Text.RegularExpressions;
using YamlDotNet.RepresentationModel;

namespace Peili.Releases.Tests;

/// <summary>What a schema took and a later one does not. Rules in CEL are left to the tests of the resources.</summary>
internal sealed class SchemaComparison
{
    private static readonly string[] s_upperBounds = ["maximum", "maxLength", "maxItems", "maxProperties"];
    private static readonly string[] s_lowerBounds = ["minimum", "minLength", "minItems", "minProperties"];

    private readonly IReadOnlyDictionary<string, string[]> _examples;
    private readonly List<string> _problems = [];

    private SchemaComparison(IReadOnlyDictionary<string, string[]> examples) => _examples = examples;

    /// <param name="before">The release's.</param>
    /// <param name="today">The later one.</param>
    /// <param name="examples">Values by the pattern of the release that lets them through.</param>
    public static IReadOnlyList<string> Of(YamlNode before, YamlNode today, IReadOnlyDictionary<string, string[]> examples)
    {
        var comparison = new SchemaComparison(examples);
        comparison.Compare((YamlMappingNode)before, (YamlMappingNode)today, "");
        return comparison._problems;
    }

    private static string? Text(YamlMappingNode schema, string key) => schema.Children.TryGetValue(key, out var value) ? value.ToString() : null;

    private static IEnumerable<string>? List(YamlMappingNode schema, string key) =>
        schema.Children.TryGetValue(key, out var value) ? ((YamlSequenceNode)value).Select(item => item.ToString()) : null;

    private static YamlMappingNode? Below(YamlMappingNode schema, string key) => schema.Children.TryGetValue(key, out var value) ? value as YamlMappingNode : null;

    private static bool HasSameDefault(YamlMappingNode before, YamlMappingNode today) => HasSameValue(before, today, "default", before);

    /// <summary>An object, at any depth, may also name fields that the release's <paramref name="schema"/> did not have.</summary>
    private static bool HasSameValue(YamlMappingNode before, YamlMappingNode today, string key, YamlMappingNode? schema)
    {
        if (Text(today, key) == Text(before, key))
        {
            return true;
        }

        return Below(before, key) is { } old && Below(today, key) is { } now
            && schema is not null && Below(schema, "properties") is { } fields
            && old.Children.Keys.Select(name => $"{name}")
                .All(name => HasSameValue(old, now, name, Below(fields, name)) || IsRemovedDefault(name, Text(now, name)))
            && now.Children.Keys.Except(old.Children.Keys).All(name => !fields.Children.ContainsKey(name));
    }

    /// <summary>A correction: the default Serve opened private images in an outage. The changelog has the upgrade step.</summary>
    private static bool IsRemovedDefault(string field, string? value) => field == "privateImages" && value is null;

    /// <summary>A correction: without a status, kstatus called a new object Current before the operator had seen it.</summary>
    private static bool IsUnreconciledStatus(YamlMappingNode before, YamlMappingNode today, string path) =>
        path == ".status" && Below(before, "default") is null
        && Below(today, "default") is { Children.Count: 1 } status && Text(status, "observedGeneration") == "-1";

    private void Compare(YamlMappingNode before, YamlMappingNode today, string path)
    {
        Expect(Text(today, "type") is not { } type || type == Text(before, "type"), path, "is of another type");
        var isCorrected = IsUnreconciledStatus(before, today, path) || IsRemovedDefault(path.Split('.')[^1], Text(today, "default"));
        Expect(HasSameDefault(before, today) || isCorrected, path, "has another default");
        Expect(List(today, "required")?.Except(List(before, "required") ?? []).Any() != true, path, "has one more required field");
        Expect(List(today, "enum") is not { } words || (List(before, "enum") is { } all && !all.Except(words).Any()), path, "takes fewer words");
        foreach (var (bound, sign) in s_upperBounds.Select(bound => (bound, 1)).Concat(s_lowerBounds.Select(bound => (bound, -1))))
        {
            Expect(Text(today, bound) is not { } limit || (Text(before, bound) is { } old && sign * Number(limit) >= sign * Number(old)), path, $"has a narrower {bound}");
        }

        ComparePatterns(Text(before, "pattern"), Text(today, "pattern"), path);
        foreach (var (name, field) in Below(before, "properties") ?? [])
        {
            CompareBelow((YamlMappingNode)field, Below(today, "properties") is { } fields ? Below(fields, $"{name}") : null, $"{path}.{name}");
        }

        foreach (var key in new[] { "items", "additionalProperties", "propertyNames" })
        {
            if (Below(before, key) is { } schema)
            {
                CompareBelow(schema, Below(today, key), $"{path}[{key}]");
            }
        }
    }

    private void CompareBelow(YamlMappingNode before, YamlMappingNode? today, string path)
    {
        Expect(today is not null, path, "is gone");
        if (today is not null)
        {
            Compare(before, today, path);
        }
    }

    private void ComparePatterns(string? before, string? today, string path)
    {
        if (before is null || today is null || before == today)
        {
            Expect(today is null || before is not null, path, "has a pattern");
            return;
        }

        foreach (var example in _examples[before])
        {
            Regex.IsMatch(example, before, RegexOptions.None, TimeSpan.FromMinutes(1)).ShouldBeTrue($"{example} is an example of {before}");
            Expect(Regex.IsMatch(example, today, RegexOptions.None, TimeSpan.FromMinutes(1)), path, $"takes \"{example}\" no more");
        }
    }

    private void Expect(bool holds, string path, string problem)
    {
        if (!holds)
        {
            _problems.Add($"{path} {problem}");
        }
    }

    private static decimal Number(string text) => decimal.Parse(text, NumberStyles.Float, CultureInfo.InvariantCulture);
}
