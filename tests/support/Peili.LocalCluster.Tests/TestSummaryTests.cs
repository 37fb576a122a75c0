using System.Xml.Linq;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Tests;

/// <summary>scripts/test/summarize-tests, which decides whether a run is green.</summary>
public sealed class TestSummaryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("peili-summary-").FullName;

    [Fact]
    public async Task A_failed_test_is_named_and_fails_the_run()
    {
        Write("a", Test("Suite.Other", "Pass"), Test("Suite.Pull", "Fail"));

        (await SummarizeAsync(1))[^2..].ShouldBe(["failed: Suite.Pull: ", "1 passed, 1 failed, 0 skipped"]);
    }

    [Fact]
    public async Task Untested_promises_come_first_and_the_count_comes_last()
    {
        Write("a", Test("Peili.Toml.Tests.Any.Reads", "Pass"), Test("Peili.Pulls.Tests.ColdStartTests2_1.Once", "Skip", "no root"));

        var lines = await SummarizeAsync(0);

        lines[0].ShouldStartWith("NOT TESTED");
        lines[1].ShouldBe("  a new image leaves the registry once (1 of 1 tests skipped)");
        lines[2].ShouldBe("      no root");
        lines[^1].ShouldBe("1 passed, 0 failed, 1 skipped");
    }

    [Fact]
    public async Task In_CI_only_a_listed_test_may_be_skipped()
    {
        var listed = File.ReadLines(Checkout.PathOf("tests", "allowed-skips.txt")).Last();
        Write("a", Test("Suite.Other", "Pass"), Test(listed, "Skip", "old kernel"), Test("Suite.Pull", "Skip", "no root"));

        (await SummarizeAsync(1, ci: "true"))[^2..].ShouldBe(
            ["failed: Suite.Pull: CI allows no skip: no root", "1 passed, 1 failed, 1 skipped"]);
        (await SummarizeAsync(0))[^1].ShouldBe("1 passed, 0 failed, 2 skipped");
    }

    [Fact]
    public async Task A_crashed_suite_and_an_error_outside_of_tests_are_failures()
    {
        Write("a", Test("Suite.Other", "Pass"), new XElement("errors", new XElement("error", new XAttribute("type", "assembly-cleanup"))));
        await File.WriteAllTextAsync(Path.Combine(_folder, "b.log"), "Segmentation fault", TestContext.Current.CancellationToken);

        (await SummarizeAsync(1))[^1].ShouldBe("1 passed, 2 failed, 0 skipped");
    }

    [Fact]
    public async Task The_summary_ends_with_what_was_left_out_and_with_the_notes_of_suites()
    {
        Write("a", Test("Suite.Other", "Pass"));
        File.WriteAllText(Path.Combine(_folder, "a.log"), "any output\nsummary: the k3s tests ran on a stand-in\n");
        File.WriteAllLines(Path.Combine(_folder, "left-out.txt"), ["Peili.K3s.Tests.K3sTests.One", "Peili.K3s.Tests.K3sTests.Two"]);

        (await SummarizeAsync(0))[^4..].ShouldBe(
        [
            "Left to make test-e2e, which needs root or Docker:",
            "  Peili works on k3s (test methods: 2)",
            "the k3s tests ran on a stand-in",
            "1 passed, 0 failed, 0 skipped",
        ]);
    }

    [Fact]
    public async Task A_run_without_tests_fails() => (await SummarizeAsync(1))[^1].ShouldBe("0 passed, 0 failed, 0 skipped");

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static XElement Test(string name, string result, string? reason = null) => new(
        "test",
        new XAttribute("name", name),
        new XAttribute("result", result),
        new XAttribute("type", name[..name.LastIndexOf('.')]),
        new XAttribute("method", name[(name.LastIndexOf('.') + 1)..]),
        reason is null ? null : new XElement("reason", new XCData(reason)));

    private void Write(string suite, params XElement[] elements)
    {
        File.WriteAllText(Path.Combine(_folder, $"{suite}.log"), "");
        new XElement("assemblies", new XElement("assembly", elements)).Save(Path.Combine(_folder, $"{suite}.xml"));
    }

    private async Task<string[]> SummarizeAsync(int status, string ci = "")
    {
        var script = Checkout.PathOf("scripts", "test", "summarize-tests");
        var result = await Command.RunAsync("env", [$"CI={ci}", script, _folder], "", TestContext.Current.CancellationToken);
        result.ExitCode.ShouldBe(status, result.Output + result.Error);
        return result.Output.TrimEnd('\n').Split('\n');
    }
}
