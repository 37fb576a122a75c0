using Peili.LocalCluster;

namespace Peili.Releases.Tests;

/// <summary>Compares today's programs with the recordings of releases. README.md describes them, and how to record a release.</summary>
internal static class Recording
{
    /// <summary>Every release whose stored data was recorded.</summary>
    public static TheoryData<string> Releases => [.. RecordedRelease.Versions];

    /// <summary>Returns true if this run records that release.</summary>
    public static bool IsUnderWay(string release) => RecordedRelease.IsRecording && release == PreviousRelease.Version;

    /// <summary>Returns the path of a file or folder of the last release.</summary>
    public static string PathOfLast(params ReadOnlySpan<string> parts) => RecordedRelease.PathOf(PreviousRelease.Version, parts);

    /// <summary>Checks that a program still has every line of the last release, except the listed removals; or records its lines.</summary>
    /// <param name="file">The file of the release's lines.</param>
    /// <param name="today">The program's lines.</param>
    public static void ShouldHaveAllOf(string file, IEnumerable<string> today)
    {
        var lines = today.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToArray();
        lines.ShouldNotBeEmpty();
        if (RecordedRelease.IsRecording)
        {
            File.WriteAllLines(PathOfLast(file), lines);
            return;
        }

        var recorded = File.ReadAllLines(PathOfLast(file));
        var removals = ReadRemovals(file);
        removals.Except(recorded, StringComparer.Ordinal)
            .ShouldBeEmpty($"removals.txt lists it, but {PreviousRelease.Version} did not have it");
        recorded.Except([.. lines, .. removals], StringComparer.Ordinal)
            .ShouldBeEmpty($"{PreviousRelease.Version} had it, and removals.txt does not list it");
    }

    private static string[] ReadRemovals(string file)
    {
        var prefix = $"{file}: ";
        var lines = File.ReadLines(Checkout.PathOf("tests", "contracts", "Peili.Releases.Tests", "removals.txt"));
        return [.. lines.Where(line => line.StartsWith(prefix, StringComparison.Ordinal)).Select(line => line[prefix.Length..])];
    }
}
