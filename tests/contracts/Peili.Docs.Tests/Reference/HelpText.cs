using System.Text.RegularExpressions;

namespace Peili.Docs.Tests.Reference;

/// <summary>The output of a command's <c>--help</c>, without its line breaks.</summary>
internal sealed partial class HelpText(string text)
{
    private const int Indent = 2;

    public string Description => string.Join(' ', ReadSection("Description:").Select(line => line.Trim()));

    /// <summary>The arguments and the options, except <c>--help</c> itself.</summary>
    public IReadOnlyList<(string Name, string Description)> Parameters =>
    [
        .. ReadRows("Arguments:", rowStart: '<'),
        .. ReadRows("Options:", rowStart: '-').Where(row => !row.Name.EndsWith("--help", StringComparison.Ordinal)),
    ];

    public IReadOnlyList<string> Commands =>
        [.. ReadSection("Commands:").Select(line => CommandName().Match(line).Value).Where(name => name.Length > 0)];

    private string[] ReadSection(string heading) =>
        [.. text.Split('\n').SkipWhile(line => line != heading).Skip(1).TakeWhile(line => line.StartsWith(' '))];

    /// <summary>A section has two columns, and a row may continue in both.</summary>
    private List<(string Name, string Description)> ReadRows(string heading, char rowStart)
    {
        var lines = ReadSection(heading);
        var column = lines.Select(line => FirstColumn().Match(line)).FirstOrDefault(match => match.Success)?.Length ?? int.MaxValue;
        var rows = new List<(string Name, string Description)>();
        foreach (var line in lines)
        {
            var split = Math.Min(column, line.Length);
            var name = line[..split].Trim();
            var description = line[split..].Trim();
            if (line[Indent] == rowStart)
            {
                rows.Add((name, description));
            }
            else
            {
                rows[^1] = ($"{rows[^1].Name} {name}".Trim(), $"{rows[^1].Description} {description}".Trim());
            }
        }

        return rows;
    }

    [GeneratedRegex(@"^  \S+(?: \S+)* {2,}(?=\S)", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex FirstColumn();

    [GeneratedRegex("(?<=^  )[a-z][a-z-]*", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex CommandName();
}
