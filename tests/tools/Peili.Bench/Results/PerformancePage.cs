using System.Diagnostics;
using Peili.LocalCluster;

namespace Peili.Bench.Results;

/// <summary>Writes a benchmark's table into docs/performance.md, between the comments that name its command.</summary>
internal static class PerformancePage
{
    private const string End = "<!-- end -->";

    /// <summary>The running benchmark's table; null if it has none for the manual.</summary>
    public static PageTable? Table { get; set; }

    /// <summary>Replaces the running benchmark's table and pictures. Returns false if the page has none for these arguments.</summary>
    public static bool Update()
    {
        var path = Checkout.PathOf("docs", "performance.md");
        var page = File.ReadAllText(path);
        var command = DescribeCommand(Environment.GetCommandLineArgs()[1..]);
        var begin = $"<!-- {command} -->";
        var start = page.IndexOf(begin, StringComparison.Ordinal);
        if (start < 0 || Table is null)
        {
            return false;
        }

        var source = $"Measured by `{command}` at commit {ReadCommit()}, on {Environment.ProcessorCount} CPUs of an {ReadProcessor()}.";
        var rest = page[page.IndexOf(End, start, StringComparison.Ordinal)..];
        ResultFile.Write(path, $"{page[..start]}{begin}\n\n{Table.ToMarkdown()}\n{source}\n\n{rest}");
        foreach (var (name, picture) in Table.Pictures)
        {
            ResultFile.Write(Checkout.PathOf("docs", "pictures", name), picture);
        }

        return true;
    }

    private static string DescribeCommand(string[] arguments) =>
        arguments is [var name] ? $"make bench ARGS={name}" : $"make bench ARGS=\"{string.Join(' ', arguments)}\"";

    private static string ReadCommit()
    {
        using var git = Process.Start(new ProcessStartInfo("git", ["-C", Checkout.PathOf(), "rev-parse", "--short", "HEAD"])
        {
            RedirectStandardOutput = true,
            UseShellExecute = false,
        })!;
        return git.StandardOutput.ReadToEnd().Trim();
    }

    private static string ReadProcessor()
    {
        var line = File.ReadLines("/proc/cpuinfo").FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal));
        return line?.Split(':', 2)[1].Replace("(R)", "", StringComparison.Ordinal).Trim() ?? "unnamed processor";
    }
}
