using Peili.Docs.Tests.Reference;
using Peili.LocalCluster;

namespace Peili.Docs.Tests;

/// <summary>The generated reference pages match the code. With <c>PEILI_UPDATE_DOCS=1</c> these tests write them.</summary>
public sealed class ReferenceTests
{
    private enum Example
    {
        /// <summary>It has a text.</summary>
        Described,
        Undescribed,
    }

    [Fact]
    public async Task The_page_of_options_matches_the_help() => ShouldBeCurrent("options.md", await OptionsPage.WriteAsync());

    [Fact]
    public void The_page_of_reasons_matches_the_comments() => ShouldBeCurrent("reasons.md", ReasonsPage.Write());

    [Fact]
    public void Help_that_is_wrapped_in_both_columns_becomes_one_row_for_each_option()
    {
        var help = new HelpText("""
            Description:
              Runs
              it.

            Options:
              -m, --mode      Sets the
              <on|off>        mode of <all>.
              --quiet         Prints nothing, like
                              --output none. [default: no]
              --name          Name (default: the host's). [default: vm]
              -?, -h, --help  Show help
            """);

        OptionsPage.WriteCommand("run", help).ShouldBe("""
            ### run

            Runs it.

            | option | description |
            |---|---|
            | `-m, --mode <on\|off>` | Sets the mode of \<all>. |
            | `--quiet` | Prints nothing, like --output none. [default: no] |
            | `--name` | Name (default: the host's). |
            """);
    }

    [Theory]
    [InlineData("  --bare")]
    [InlineData("  --bare          [default: 1]")]
    public void An_option_without_a_description_is_an_error(string row)
    {
        var help = new HelpText($"Description:\n  Runs it.\n\nOptions:\n{row}\n  -?, -h, --help  Show help\n");

        Should.Throw<InvalidOperationException>(() => OptionsPage.WriteCommand("run", help))
            .Message.ShouldBe("run --bare has no description");
    }

    [Fact]
    public void A_reason_without_a_summary_is_an_error() =>
        Should.Throw<InvalidOperationException>(() => new BuiltAssembly(typeof(Example).Assembly.Location).ReadNames(typeof(Example).FullName!))
            .Message.ShouldEndWith($".{Example.Undescribed} has no summary");

    private static void ShouldBeCurrent(string page, string expected)
    {
        var path = Checkout.PathOf("docs", "reference", page);
        if (Environment.GetEnvironmentVariable("PEILI_UPDATE_DOCS") == "1")
        {
            File.WriteAllText(path, expected);
        }

        File.ReadAllText(path).ShouldBe(expected, $"docs/reference/{page} is not current: make docs");
    }
}
