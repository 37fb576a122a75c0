using System.Text.RegularExpressions;

namespace Peili.Docs.Tests.Reference;

/// <summary>Writes the Markdown of generated pages.</summary>
internal static partial class Markdown
{
    /// <summary>Protects the characters of a plain text that would begin emphasis or HTML. Code between backticks stays as it is.</summary>
    public static string Escape(string text) =>
        CodeOrMarkup().Replace(text, match => match.Value.StartsWith('`') ? match.Value : $"\\{match.Value}");

    public static string Table(string[] headings, IEnumerable<string[]> rows) =>
        string.Join('\n', [Row(headings), $"|{string.Concat(headings.Select(_ => "---|"))}", .. rows.Select(Row)]);

    private static string Row(string[] cells) =>
        $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|", StringComparison.Ordinal)))} |";

    [GeneratedRegex(@"`[^`]*`|[*<\\]", RegexOptions.NonBacktracking)]
    private static partial Regex CodeOrMarkup();
}
