using Peili.Containerd.Toml;
using Peili.Toml.Tests.Support;

namespace Peili.Toml.Tests.Editing;

public sealed class AddTableTests
{
    [Theory]
    [InlineData("", "[a.b]\nk = 1\n")]
    [InlineData("x = 1", "x = 1\n\n[a.b]\nk = 1")]
    [InlineData("x = 1\r\n", "x = 1\r\n\r\n[a.b]\r\nk = 1\r\n")]
    [InlineData("# c\n\n", "# c\n\n[a.b]\nk = 1\n")]
    [InlineData("[x]\n[y]\n", "[x]\n[y]\n[a.b]\nk = 1\n")]
    [InlineData("[x]\n\n[y]\n", "[x]\n\n[y]\n\n[a.b]\nk = 1\n")]
    [InlineData("[a]\nx = 1\n\n# y\n[y]\n", "[a]\nx = 1\n\n[a.b]\nk = 1\n\n# y\n[y]\n")]
    [InlineData("[a.c]\nx = 1\n\n[y]\n", "[a.c]\nx = 1\n\n[a.b]\nk = 1\n\n[y]\n")]
    [InlineData("[a]\n\n  [a.c]\n    x = 1\n\n[y]\n  z = 1\n", "[a]\n\n  [a.c]\n    x = 1\n\n  [a.b]\n    k = 1\n\n[y]\n  z = 1\n")]
    [InlineData("[a]\n\n[y]\n  z = 1\n\n  [y.z2]\n", "[a]\n\n  [a.b]\n    k = 1\n\n[y]\n  z = 1\n\n  [y.z2]\n")]
    [InlineData("[[a]]\n", null)]
    public void A_key_gets_the_table_it_needs_behind_its_parent(string before, string? after)
    {
        if (after is null)
        {
            Should.Throw<InvalidOperationException>(() => Edit.Set(before, ["a", "b", "k"], 1));
        }
        else
        {
            Edit.Set(before, ["a", "b", "k"], 1).ShouldBe(after);
        }
    }

    [Fact]
    public void A_table_is_written_with_its_tables()
        => Edit.Set("", ["host", "https://a:1"], new TomlTable(
            ("header", new TomlTable(("x-id", "1"))),
            ("capabilities", new TomlArray("pull", "resolve")),
            ("client", new TomlArray(new TomlArray("/c.crt", "/c.key"))))).ShouldBe(
            """
            [host."https://a:1"]
            capabilities = ["pull", "resolve"]
            client = [["/c.crt", "/c.key"]]

            [host."https://a:1".header]
            x-id = "1"

            """);

    [Fact]
    public void An_empty_table_is_a_header()
        => Edit.Set("[a]\n", ["a", "b"], new TomlTable()).ShouldBe("[a]\n\n[a.b]\n");

    [Fact]
    public void A_table_in_a_table_that_is_written_inline_is_inline_too()
    {
        Edit.Set("a = {b = 1}", ["a", "c"], new TomlTable(("d", 1))).ShouldBe("a = {b = 1, c = { d = 1 }}");
        Edit.Set("a.b = 1", ["a", "c"], new TomlTable(("d", 1))).ShouldBe("a.b = 1\na.c = { d = 1 }");
    }

    [Fact]
    public void A_table_goes_to_the_element_it_belongs_to()
        => Edit.Set("[[a]]\nx = 1\n\n[[a]]\nx = 2\n", ["a", 0, "t", "k"], 1)
            .ShouldBe("[[a]]\nx = 1\n\n[a.t]\nk = 1\n\n[[a]]\nx = 2\n");
}
