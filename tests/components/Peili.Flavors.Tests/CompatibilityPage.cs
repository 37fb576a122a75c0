using System.Text;
using System.Text.RegularExpressions;

namespace Peili.Flavors.Tests;

/// <summary>Generates docs/reference/compatibility.md from the flavor files.</summary>
internal static partial class CompatibilityPage
{
    private const int MostMilliseconds = 60_000;

    public static string Write(FlavorCatalog catalog)
    {
        var page = new StringBuilder();
        page.Append("<!-- Generated from config/flavors by `make docs`; do not edit. -->\n# Compatibility\n\n");
        page.Append("A *flavor* is a kind of node. The verdict describes its default configuration: *Compatible* nodes share images as they are, *NeedsConfiguration* nodes after the remedy. ");
        page.Append("To find the flavor and verdict of your nodes, run `kubectl get nodemirrorstatus`, or `peili-agent check` on a node.\n\n");
        page.Append("[Platforms](../platforms.md) has the setup steps, and says how far each was tested.\n\n");
        page.Append("| flavor | verdict | reason | remedy |\n|---|---|---|---|\n");
        List<Flavor> flavors = [.. catalog.Flavors.OrderBy(flavor => flavor.Name, StringComparer.Ordinal)];
        foreach (var flavor in flavors)
        {
            var todo = flavor.Verdict is FlavorVerdict.Compatible or FlavorVerdict.Unknown ? "none"
                : (flavor.Steps is [var own, ..] ? own : flavor.StepFor(Finding.ConfigPathUnset)!).Text;
            page.Append($"| [{flavor.Title}](#{flavor.Name}) | {flavor.Verdict} | {flavor.Why} | {todo} |\n");
        }

        flavors.ForEach(flavor => Section(page, flavor));
        return page.ToString();
    }

    private static void Section(StringBuilder page, Flavor flavor)
    {
        page.Append($"\n## {flavor.Name}\n\n{flavor.Title}: {flavor.Verdict}. {flavor.Why}\n\n");
        foreach (var (name, value) in FlavorFacts.Of(flavor))
        {
            page.Append($"- {name}: {value}\n");
        }

        if (flavor.Name == "unknown")
        {
            page.Append("\nThe remedies below apply to every flavor that has no remedy of its own for a finding. Replace the paths and the restart command with those of the flavor.\n");
        }
        else if (flavor.Verdict != FlavorVerdict.Unsupported)
        {
            page.Append($"\n{(flavor.Steps.Count == 0 ? "Findings" : "Other findings")} have the [common remedies](#unknown), with the paths above.\n");
        }

        foreach (var step in flavor.Steps.GroupBy(step => step.Text))
        {
            page.Append($"\n### {flavor.Name}: {string.Join(", ", step.Select(each => each.Finding))}\n\n{step.Key}\n");
            foreach (var snippet in step.First().Snippets)
            {
                page.Append(snippet.Config == 0 ? "" : $"\nConfiguration version {snippet.Config}:\n");
                page.Append($"\n{Opening(snippet.Text)}\n{snippet.Text.TrimEnd()}\n```\n");
            }
        }

        page.Append(flavor.Sources.Count == 0 ? "" : $"\n{Basis(flavor.Confidence)}: {string.Join(", ", flavor.Sources.Select(source => $"<{source}>"))}\n");
    }

    private static string Basis(FlavorConfidence confidence) => confidence switch
    {
        FlavorConfidence.SourceRead => "Based on source code",
        FlavorConfidence.Documented => "Based on documentation",
        _ => "Not confirmed",
    };

    /// <summary>A snippet is a part of a TOML or YAML file, or a command.</summary>
    private static string Opening(string snippet) =>
        Toml().IsMatch(snippet) ? "```toml"
        : Yaml().IsMatch(snippet) ? "```yaml"
        : "```sh cluster";

    [GeneratedRegex(@"^(\[|[\w-]+ = )", RegexOptions.ExplicitCapture, MostMilliseconds)]
    private static partial Regex Toml();

    [GeneratedRegex(@"^(?:#.*\n)?[\w-]+:", RegexOptions.None, MostMilliseconds)]
    private static partial Regex Yaml();
}
