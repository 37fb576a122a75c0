using System.Globalization;

namespace Peili.Bench.Results;

/// <summary>What the manual shows of a benchmark: what was timed, in plain words and units. The guards stay in its output.</summary>
internal sealed class PageTable(params string[] header)
{
    private readonly List<string[]> _rows = [];

    /// <summary>Pictures of the same run, by their file names in docs/pictures.</summary>
    public Dictionary<string, string> Pictures { get; } = new(StringComparer.Ordinal);

    public static string Seconds(double seconds) => $"{seconds.ToString(seconds < 2 ? "0.00" : "0.0", CultureInfo.InvariantCulture)} s";

    public static string Rollout(double seconds, double downloads)
    {
        var count = downloads.ToString("0.#", CultureInfo.InvariantCulture);
        return $"{Seconds(seconds)}, {count} {(count == "1" ? "download" : "downloads")}";
    }

    public void Add(params string[] cells) => _rows.Add(cells);

    public string ToMarkdown() =>
        $"{ToLine(header)}|{string.Concat(header.Select(_ => "---|"))}\n{string.Concat(_rows.Select(ToLine))}";

    private static string ToLine(string[] cells) => $"| {string.Join(" | ", cells)} |\n";
}
