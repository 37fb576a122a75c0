using Peili.Containerd.Toml;
using Peili.Toml.Tests.Support;

namespace Peili.Toml.Tests;

/// <summary>TOML 1.1: containerd accepts all of it from 2.4 on, and 2.1 as Debian builds it; containerd 1.x accepts most line breaks.</summary>
public sealed class NewerSyntaxTests
{
    [Theory]
    [InlineData("a = \"\\e\"", 1, 6)]
    [InlineData("a = \"\\\\\\x41\"", 1, 8)]
    [InlineData("\"\\e\" = 1", 1, 2)]
    [InlineData("a = 01:00", 1, 5)]
    [InlineData("a = 2021-01-01 01:00", 1, 5)]
    [InlineData("a = 2021-01-01T01:00Z", 1, 5)]
    [InlineData("a = {b=1,}", 1, 9)]
    [InlineData("\ufeffa = [{b=1},\n{b=1 , # c\n}]", 2, 6)]
    public void Syntax_that_containerd_1_refuses_is_reported_with_its_place(string toml, int line, int column)
        => TomlDocument.Parse(toml).NewerSyntax!.Position.ShouldBe(new TomlPosition(line, column));

    [Theory]
    [InlineData("a = {\nb=1}")]
    [InlineData("a = {b=1 # c\n}")]
    [InlineData("a = {b=1,\nc=2}")]
    [InlineData("a = '\\e\\x41'")]
    [InlineData("a = \"\\\\e\"")]
    [InlineData("a = 2021-01-01T01:00:00+01:00")]
    [InlineData("a = [1,]")]
    public void Syntax_that_every_containerd_accepts_is_not_reported(string toml)
        => TomlDocument.Parse(toml).NewerSyntax.ShouldBeNull();

    [Theory]
    [InlineData("a = {\nb=1}", 1, 5)]
    [InlineData("a = {b=1 # c\n}", 1, 5)]
    [InlineData("a = {b=1,\nc=2}", 1, 5)]
    [InlineData("[t]\na = [{b=1}, {b={\r\n}}]", 2, 16)]
    public void An_inline_table_over_several_lines_is_reported(string toml, int line, int column)
        => TomlDocument.Parse(toml).BrokenTable!.Position.ShouldBe(new TomlPosition(line, column));

    [Theory]
    [InlineData("a = {b=1, c=2}\n")]
    [InlineData("a = {b=[\n1,\n2], c=\"\"\"\n\"\"\"}")]
    [InlineData("a = {}\n[b]\nc = 1\n")]
    public void Line_breaks_within_arrays_and_strings_are_not(string toml)
        => TomlDocument.Parse(toml).BrokenTable.ShouldBeNull();

    [Theory]
    [InlineData("a = {b=1,}", "a = {b=1, k = 1,}", "a = {}")]
    [InlineData("a = { b = 1 , }", "a = { b = 1, k = 1 , }", "a = {  }")]
    [InlineData("a = {\n  b = 1, # c\n}", "a = {\n  b = 1, k = 1, # c\n}", "a = {\n   # c\n}")]
    [InlineData("a = {c = 1, b = 1,}", "a = {c = 1, b = 1, k = 1,}", "a = {c = 1,}")]
    [InlineData("a = {b = 1, c = 1,}", "a = {b = 1, c = 1, k = 1,}", "a = {c = 1,}")]
    [InlineData("a = {b.x = 1, b.y = 2,}", "a = {b.x = 1, b.y = 2, k = 1,}", "a = {}")]
    public void Inline_tables_with_a_trailing_comma_are_edited(string before, string added, string removed)
    {
        Edit.Set(before, ["a", "k"], 1).ShouldBe(added);
        Edit.Remove(before, "a", "b").ShouldBe(removed);
    }

    [Fact]
    public void A_replacement_character_is_text()
    {
        var document = TomlDocument.Parse("# f\ufffdr\n\"\ufffd\" = '\ufffd'\n");

        document.Set(["k"], 1);

        document.Find("\ufffd")!.AsString().ShouldBe("\ufffd");
        document.ToString().ShouldBe("# f\ufffdr\n\"\ufffd\" = '\ufffd'\nk = 1\n");
    }
}
