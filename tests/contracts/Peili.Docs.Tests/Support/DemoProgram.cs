using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;
using Peili.LocalCluster;

namespace Peili.Docs.Tests.Support;

/// <summary>The program that <c>make demo</c> runs, and its output with <c>--keep</c>.</summary>
internal static partial class DemoProgram
{
    public static string Path { get; } =
        Checkout.PathOf("artifacts/dotnet/bin/Peili.Demo", new DirectoryInfo(AppContext.BaseDirectory).Name, "Peili.Demo");

    /// <summary>Returns what it prints until it waits for Enter.</summary>
    public static async Task<string> ReadUntilRestAsync(Process demo, CancellationToken cancellationToken)
    {
        var shown = new StringBuilder();
        while (await demo.StandardOutput.ReadLineAsync(cancellationToken) is { } line)
        {
            shown.AppendLine(line.TrimEnd());
            if (line.Contains("Enter or Ctrl-C", StringComparison.Ordinal))
            {
                return shown.ToString();
            }
        }

        // The cause stands at the end, and a summary shows only the beginning of a message.
        TestContext.Current.TestOutputHelper?.Write($"{shown}");
        throw new InvalidOperationException($"the demo ended:\n{string.Join('\n', $"{shown}".Split('\n').TakeLast(12))}");
    }

    /// <summary>Returns the folder of its nodes.</summary>
    public static string FindFolder(string shown) => Folder().Match(shown).Groups["folder"].Value;

    [GeneratedRegex(@"run(?:ning)?\s+below\s+(?<folder>\S+),", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex Folder();
}
