using System.Text.RegularExpressions;
using Peili.Containerd.Configuration;
using Peili.Containerd.Pinning;
using Peili.LocalCluster;

namespace Peili.Containerd.Tests;

/// <summary>Keeps the assumptions about containerd in one folder, where a maintainer can check them against a new release.</summary>
public sealed partial class BehaviorTableTests
{
    private static readonly string s_table = Checkout.PathOf("libraries/Peili.Containerd/Behavior");

    [Fact]
    public void Every_row_links_to_a_line_of_a_containerd_tag()
    {
        var rows = Directory.GetFiles(s_table, "*.cs").SelectMany(file => Row().Matches(File.ReadAllText(file))).ToArray();

        rows.ShouldNotBeEmpty();
        rows.Select(row => row.Value).Where(row => !Link().IsMatch(row)).ShouldBeEmpty();
    }

    [Theory]
    [InlineData(1, 6, 24, false)]
    [InlineData(1, 6, 25, true)]
    [InlineData(1, 7, 9, false)]
    [InlineData(1, 7, 10, true)]
    [InlineData(2, 0, 0, true)]
    public void Pins_need_a_release_that_reads_the_label_of_a_second_name(int major, int minor, int patch, bool isSupported) =>
        ImagePins.IsSupported(new ReleaseNumber(major, minor, patch)).ShouldBe(isSupported);

    [Fact]
    public void Releases_are_compared_only_in_the_table()
    {
        var comparisons =
            from folder in new[] { "node-agent", "libraries/Peili.Containerd" }
            from file in Directory.GetFiles(Checkout.PathOf(folder), "*.cs", SearchOption.AllDirectories)
            where Path.GetDirectoryName(file) != s_table && Path.GetFileName(file) != "ReleaseNumber.cs"
            from line in File.ReadLines(file).Index()
            where !line.Item.TrimStart().StartsWith("//", StringComparison.Ordinal) && Comparison().IsMatch(line.Item)
            select $"{file}:{line.Index + 1}";

        comparisons.ShouldBeEmpty($"Add a row to {s_table} instead.");
    }

    [Theory]
    [InlineData("number.Major < 2", true)]
    [InlineData("(number?.Major ?? 1) >= 2", true)]
    [InlineData("{ Release.Major: 1 } => null,", true)]
    [InlineData("number >= new ReleaseNumber(2, 1, 0)", true)]
    [InlineData("ReleaseNumber s_first = new(1, 7, 0);", true)]
    [InlineData("list.Release >= s_first", true)]
    [InlineData("number < HostsBehavior.FirstWithNewerToml", true)]
    [InlineData("number is (2, 2, 3)", true)]
    [InlineData("(2, 2, <= 2) => null,", true)]
    [InlineData("$\"containerd {release.Major}.{release.Minor}\"", false)]
    [InlineData("version > release.MaxConfigVersion", false)]
    public void Comparisons_are_recognized(string code, bool isComparison) => Comparison().IsMatch(code).ShouldBe(isComparison);

    [GeneratedRegex(@"(^ +///.*\n)*^ +(public|internal) .*", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Row();

    [GeneratedRegex(@"https://github\.com/containerd/containerd/blob/v\d+\.\d+\.\d+\S*/\S+#L\d+", RegexOptions.None, Timeout.Infinite)]
    private static partial Regex Link();

    [GeneratedRegex(
        """
        \.(Major|Minor|Patch)\s([<>]|[=!]=|\?\?|is\b|switch\b) | \b(Major|Minor|Patch):  # a part of the number
        | new\sReleaseNumber\( | \bReleaseNumber\b.*\bnew\(\d                            # a literal release
        | [Rr]elease(\s[<>]=?\s|\.CompareTo) | \s[<>]=?\s\w+Behavior\.First              # an ordering
        | (^\s*|\bis\s)\([12],[\s<>=]+\d+,[\s<>=]+(\d+|_)\)                              # a positional pattern
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture,
        Timeout.Infinite)]
    private static partial Regex Comparison();
}
