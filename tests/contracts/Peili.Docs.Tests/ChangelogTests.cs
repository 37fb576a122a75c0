using System.Xml.Linq;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>The changelog has the form of Keep a Changelog.</summary>
public sealed class ChangelogTests
{
    private static readonly string[] s_changeTypes = ["Added", "Changed", "Deprecated", "Removed", "Fixed", "Security"];

    [Fact]
    public void First_section_is_that_of_the_current_version()
    {
        var version = XDocument.Load(Checkout.PathOf("Directory.Build.props")).Descendants("Version").Single().Value;

        ReadHeadings("## ").First().ShouldStartWith($"{version} - ");
    }

    [Fact]
    public void Entries_are_grouped_by_the_standard_types_of_change() => ReadHeadings("### ").ShouldBeSubsetOf(s_changeTypes);

    private static IEnumerable<string> ReadHeadings(string prefix) => Page.Of(Page.Changelog).Prose
        .Where(line => line.Text.StartsWith(prefix, StringComparison.Ordinal))
        .Select(line => line.Text[prefix.Length..]);
}
