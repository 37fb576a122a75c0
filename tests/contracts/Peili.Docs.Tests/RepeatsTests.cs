using System.IO.Enumeration;
using System.Text.RegularExpressions;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>A pattern of tests/repeats.txt that a renamed test has left behind would move that test into every run.</summary>
public sealed partial class RepeatsTests
{
    private static readonly List<string> s_tests = ListTests();

    [Fact]
    public void Every_pattern_matches_a_test()
    {
        var patterns = File.ReadAllLines(Checkout.PathOf("tests", "repeats.txt")).Where(line => line is [not '#', ..]).ToList();

        patterns.ShouldNotBeEmpty();
        patterns.Where(IsStale).ShouldBeEmpty();
    }

    [Theory]
    [InlineData("*.ColdStartTests1_6.A_slow_origin_*", false)]
    [InlineData("*.ColdStartTests1_6.A_renamed_test_*", true)]
    [InlineData("*.ColdStartTests0_1.*", true)]
    [InlineData("*.RepeatsTests.A_slow_origin_*", true)]
    public void A_pattern_is_stale_unless_its_class_declares_or_inherits_the_test(string pattern, bool isStale) =>
        IsStale(pattern).ShouldBe(isStale);

    private static bool IsStale(string pattern) => !s_tests.Exists(test => FileSystemName.MatchesSimpleExpression(pattern, test));

    /// <summary>Reads the sources, because a run builds only the projects that it needs.</summary>
    private static List<string> ListTests()
    {
        var classes = Directory.EnumerateFiles(Checkout.PathOf("tests"), "*.cs", SearchOption.AllDirectories)
            .SelectMany(file => ReadClasses(File.ReadAllText(file))).ToList();
        var byName = classes.ToLookup(type => type.Name, StringComparer.Ordinal);
        return
        [
            .. from type in classes
               from method in type.Methods.Concat(byName[type.Base].SelectMany(parent => parent.Methods))
               select $"{type.Namespace}.{type.Name}.{method}",
        ];
    }

    private static IEnumerable<TestClass> ReadClasses(string source)
    {
        var space = Namespace().Match(source).Groups["name"].Value;
        foreach (var type in Class().Matches(source).AsEnumerable())
        {
            var next = type.NextMatch();
            var body = source[type.Index..(next.Success ? next.Index : source.Length)];
            string[] methods = [.. Method().Matches(body).Select(method => method.Groups["name"].Value)];
            yield return new TestClass(space, type.Groups["name"].Value, type.Groups["base"].Value, methods);
        }
    }

    [GeneratedRegex(@"^namespace (?<name>[\w.]+);", RegexOptions.Multiline | RegexOptions.NonBacktracking)]
    private static partial Regex Namespace();

    [GeneratedRegex(
        @"^public [a-z ]*class (?<name>\w+)(?:\([^)]*\))?(?:\s*: (?<base>\w+))?", RegexOptions.Multiline | RegexOptions.NonBacktracking)]
    private static partial Regex Class();

    [GeneratedRegex(@"^    public (?:async )?(?:Task|void) (?<name>\w+)\(", RegexOptions.Multiline | RegexOptions.NonBacktracking)]
    private static partial Regex Method();

    private sealed record TestClass(string Namespace, string Name, string Base, string[] Methods);
}
