using System.Text.RegularExpressions;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>A stall of a busy node would make a regular expression with a timeout fail. The programs bound its input instead.</summary>
public sealed partial class RegexTests
{
    private static readonly string[] s_folders = ["crds", "operator", "node-agent", "kubectl-peili", "libraries"];

    [Fact]
    public void No_regular_expression_of_the_programs_has_a_timeout()
    {
        var declarations = s_folders
            .SelectMany(folder => Directory.EnumerateFiles(Checkout.PathOf(folder), "*.cs", SearchOption.AllDirectories))
            .SelectMany(file => Declaration().Matches(File.ReadAllText(file)))
            .Select(match => match.Value).ToList();

        declarations.ShouldNotBeEmpty();
        declarations.Where(declaration => !EndsWithoutTimeout().IsMatch(declaration)).ShouldBeEmpty();
    }

    [GeneratedRegex(@"\[GeneratedRegex\(.*?\)\]\n", RegexOptions.Singleline | RegexOptions.NonBacktracking)]
    private static partial Regex Declaration();

    [GeneratedRegex(@"(Timeout\.Infinite|RegexOptions\.\w+)\)\]\n\z", RegexOptions.ExplicitCapture | RegexOptions.NonBacktracking)]
    private static partial Regex EndsWithoutTimeout();
}
