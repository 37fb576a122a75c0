using System.Text.RegularExpressions;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>Messages, alerts, chart values and comments name only pages and headings that exist.</summary>
public sealed partial class NamedPageTests
{
    private static readonly string[] s_folders = ["config", "crds", "kubectl-peili", "libraries", "node-agent", "operator", "scripts"];

    [Fact]
    public void Every_page_that_the_code_names_exists()
    {
        var named = s_folders.SelectMany(folder => Directory.EnumerateFiles(Checkout.PathOf(folder), "*", SearchOption.AllDirectories))
            .SelectMany(file => PagePath.Matches(File.ReadAllText(file)).Select(match => match.Value))
            .ToArray();

        named.ShouldNotBeEmpty();
        named.Except(ListTargets(), StringComparer.Ordinal).ShouldBeEmpty();
    }

    /// <summary>The programs, chart and alerts of 0.9.0 are still supported, and print these links.</summary>
    [Fact]
    public void Every_page_that_the_oldest_supported_release_names_exists()
    {
        var named = File.ReadAllLines(Checkout.PathOf("tests", "contracts", "Peili.Docs.Tests", "links-of-0.9.0.txt"));

        named.ShouldNotBeEmpty();
        named.Except(ListTargets(), StringComparer.Ordinal).ShouldBeEmpty();
    }

    private static IEnumerable<string> ListTargets() =>
        Page.All.SelectMany(page => page.Anchors.Select(anchor => $"{page.Path}#{anchor}").Append(page.Path));

    /// <summary>A path after a slash is part of another project's URL.</summary>
    [GeneratedRegex(@"(?<![\w/])docs/[\w/-]+\.md(#[\w-]+)?", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex PagePath { get; }
}
