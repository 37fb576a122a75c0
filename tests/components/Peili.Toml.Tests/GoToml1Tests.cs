using Peili.Containerd.Toml;
using Peili.TestSupport.Files;

namespace Peili.Toml.Tests;

/// <summary>What containerd 1 reads otherwise than TOML says; each was tried with containerd 1.6 and 1.7.</summary>
public sealed class GoToml1Tests
{
    [Theory]
    [InlineData("[a.b]\nx = 1\n[a. b]\ny = 2\n")]
    [InlineData("[a.\"b\"]\nx = 1\n[a.'b']\ny = 2\n")]
    [InlineData("a.b.x = 1\n[a.b]\ny = 2\n")]
    [InlineData("[a]\nb.x = 1\n[a.b]\ny = 2\n")]
    public void A_table_has_what_stands_under_each_of_its_headers(string text)
    {
        var document = TomlDocument.ParseAsGoToml1(text);

        document.Find("a", "b", "x")!.As<long>().ShouldBe(1);
        document.Find("a", "b", "y")!.As<long>().ShouldBe(2);
        Should.Throw<TomlException>(() => TomlDocument.Parse(text));
    }

    [Theory]
    [InlineData("[a.b]\nx = 1\n[a.b]\ny = 2\n")]
    [InlineData("[a.b]\nx = 1\n[a. b]\nx = 2\n")]
    [InlineData("[a]\nb = { x = 1 }\n[a.b]\ny = 2\n")]
    [InlineData("a = { b = 1, }\n")]
    [InlineData("a = \"\\x41\"\n")]
    public void The_same_header_or_key_twice_and_newer_syntax_are_refused(string text) => Should.Throw<TomlException>(() => TomlDocument.ParseAsGoToml1(text));

    [Fact]
    public void Tables_of_an_element_can_have_the_headers_of_the_last_ones() =>
        TomlDocument.ParseAsGoToml1("[[a]]\n[a.b]\nx = 1\n[[a]]\n[a.b]\nx = 2\n").Find("a", 1, "b", "x")!.As<long>().ShouldBe(2);

    [Fact]
    public void Escape_sequences_stay_in_headers_alone()
    {
        var document = TomlDocument.ParseAsGoToml1("\"\\u0061\" = 1\n[\"\\u0062\"]\n");

        document.Root.Keys.ShouldBe(["a", @"\u0062"]);
    }
}
