using System.Text.RegularExpressions;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>Quoted log lines and figures match their sources.</summary>
public sealed partial class QuotationTests
{
    private const int MostMilliseconds = 60_000;

    private static readonly string[] s_programs = ["node-agent", "operator", "libraries"];

    [Fact]
    public void Every_quoted_log_line_is_part_of_a_log_message()
    {
        var messages = s_programs
            .SelectMany(folder => Directory.EnumerateFiles(Checkout.PathOf(folder), "*.cs", SearchOption.AllDirectories))
            .SelectMany(file => LogMessage().Matches(File.ReadAllText(file)).Select(match => match.Groups["text"].Value))
            .ToArray();
        var quotes = Page.All.SelectMany(page => page.Prose)
            .SelectMany(line => LogQuote().Matches(line.Text).Select(match => match.Groups["text"].Value))
            .ToArray();

        quotes.ShouldNotBeEmpty();
        quotes.Where(quote => !messages.Any(message => message.Contains(quote, StringComparison.Ordinal))).ShouldBeEmpty();
    }

    [Fact]
    public void Every_figure_in_the_README_is_in_the_linked_section_of_the_performance_page()
    {
        var lines = Page.Of("README.md").Lines;
        var figures = lines.SelectMany((line, index) => Figure().Matches(line).Select(match => (Index: index, match.Value))).ToArray();

        figures.ShouldNotBeEmpty();
        foreach (var (index, figure) in figures)
        {
            // The nearest link above counts, such as that in a table's header.
            var anchor = lines.Take(index + 1).Select(line => SectionLink().Match(line)).Last(link => link.Success).Groups["anchor"].Value;
            var measured = Regex.Escape(figure.Replace(" times", " |", StringComparison.Ordinal));
            Section(anchor).ShouldMatch($@"(?<![\d.]){measured}", $"README.md:{index + 1}: {figure}");
        }
    }

    [Fact]
    public void The_picture_of_the_herd_shows_the_rollouts_of_its_table()
    {
        var picture = File.ReadAllText(Checkout.PathOf("docs", "pictures", "cold-start-herd.svg"));
        var row = Page.Of("docs/performance.md").Lines.Single(line => line.StartsWith("| eight nodes at once", StringComparison.Ordinal));
        var cells = row.Split('|', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

        picture.ShouldContain($">Without Peili: {cells[1]}<");
        picture.ShouldContain($">With Peili: {cells[2]}<");
    }

    private static string Section(string anchor) => File.ReadAllText(Checkout.PathOf("docs", "performance.md")).Split("\n## ")
        .Zip(Page.Of("docs/performance.md").Anchors)
        .Single(section => section.Second == anchor).First;

    [GeneratedRegex("""\[LoggerMessage\([^"]*"(?<text>.*)""", RegexOptions.None, MostMilliseconds)]
    private static partial Regex LogMessage();

    [GeneratedRegex("(?:log lines?|a line) `(?<text>[^`]+)`", RegexOptions.None, MostMilliseconds)]
    private static partial Regex LogQuote();

    [GeneratedRegex(@"\d[\d.]* (?:%|(?:ms|s|minutes|times|[KMG]i?B)\b)", RegexOptions.None, MostMilliseconds)]
    private static partial Regex Figure();

    [GeneratedRegex(@"docs/performance\.md#(?<anchor>[\w-]+)", RegexOptions.None, MostMilliseconds)]
    private static partial Regex SectionLink();
}
