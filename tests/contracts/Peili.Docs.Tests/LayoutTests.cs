using System.Text.RegularExpressions;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>The layout in docs/architecture.md is that of the checkout.</summary>
public sealed partial class LayoutTests
{
    private const int MostMilliseconds = 60_000;

    [Fact]
    public void Every_folder_that_it_names_is_there() =>
        Folders().Where(folder => !Directory.Exists(Checkout.PathOf(folder.Split('/')))).ShouldBeEmpty();

    [Theory]
    [InlineData("node-agent")]
    [InlineData("scripts")]
    [InlineData("tests")]
    [InlineData("libraries")]
    public void Every_folder_of_these_is_named(string folder) => Directory.EnumerateDirectories(Checkout.PathOf(folder.Split('/')))
        .Select(path => Path.GetRelativePath(Checkout.PathOf(), path))
        .Where(path => !Folders().Contains(path))
        .ShouldBeEmpty();

    [Fact]
    public void The_table_of_tests_names_exactly_the_projects() => File.ReadLines(Checkout.PathOf("tests", "README.md"))
        .Where(line => line.StartsWith("| Peili.", StringComparison.Ordinal))
        .SelectMany(line => line.Split('|')[1].Split(',', StringSplitOptions.TrimEntries))
        .ShouldBe(
            Directory.GetDirectories(Checkout.PathOf("tests")).SelectMany(Directory.GetDirectories).Select(path => Path.GetFileName(path)),
            ignoreOrder: true);

    [Fact]
    public void No_project_compiles_a_file_of_another() => File.ReadLines(Checkout.PathOf("Operator.sln"))
        .SelectMany(line => line.Split('"'))
        .Where(word => word.EndsWith(".csproj", StringComparison.Ordinal))
        .Append("Directory.Build.props")
        .Where(project => File.ReadAllText(Checkout.PathOf(project.Split('\\'))).Contains("<Compile Include", StringComparison.Ordinal))
        .ShouldBeEmpty();

    /// <summary>The folders outside of the programs; <see cref="LayerTests"/> has those inside.</summary>
    private static IEnumerable<string> Folders() => Page.Of("docs/architecture.md").Blocks.SelectMany(block => block.Text.Split('\n'))
        .Select(line => Folder().Match(line).Value.TrimEnd('/'))
        .Where(folder => folder.Length > 0);

    [GeneratedRegex(@"^[a-z][\w./-]*/(?=\s|$)", RegexOptions.None, MostMilliseconds)]
    private static partial Regex Folder();
}
