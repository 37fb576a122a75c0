using Peili.LocalCluster;

namespace Peili.Releases.Tests;

/// <summary>
/// What a release reads and writes, recorded from its programs. Later versions may add to it and take nothing away. To record a release, set PEILI_RECORD to its
/// number and PEILI_RELEASE to the folder of its programs (`scripts/build/build-previous`), and run these tests.
/// </summary>
internal static class Recording
{
    private const string First = "0.1.0";

    /// <summary>Every release that was recorded.</summary>
    public static TheoryData<string> Releases => [.. Directory.GetDirectories(Folder).Select(folder => Path.GetFileName(folder)).Append(First).Distinct()];

    /// <summary>The release that is being recorded; null when today's programs are tested.</summary>
    public static string? Release { get; } = Environment.GetEnvironmentVariable("PEILI_RECORD") is { Length: > 0 } release ? release : null;

    private static string Folder { get; } = Checkout.PathOf("tests", "contracts", "Peili.Releases.Tests", "Recorded");

    /// <summary>A file or folder of a release.</summary>
    public static string PathOf(string release, params ReadOnlySpan<string> parts) => Path.Combine([Folder, release, .. parts]);

    /// <summary>Holds what a program of today has, a line each, against what the release had; or records it.</summary>
    /// <param name="release">The release.</param>
    /// <param name="file">The file of its lines.</param>
    /// <param name="today">The lines.</param>
    public static void ShouldHaveAllOf(string release, string file, IEnumerable<string> today)
    {
        var lines = today.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal).ToArray();
        lines.ShouldNotBeEmpty();
        if (Release is { } recorded)
        {
            File.WriteAllLines(PathOf(recorded, file), lines);
            return;
        }

        File.ReadAllLines(PathOf(release, file)).Except(lines, StringComparer.Ordinal).ShouldBeEmpty($"{release} had it, and its users have it still");
    }
}
