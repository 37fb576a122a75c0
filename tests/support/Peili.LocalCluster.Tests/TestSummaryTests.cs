using System.Xml.Linq;
using Peili.LocalCluster.Processes;

namespace Peili.LocalCluster.Tests;

/// <summary>scripts/test/summarize-tests, which decides whether a run is green.</summary>
public sealed class TestSummaryTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("peili-summary-").FullName;

    [Fact]
    public async Task A_red_run_ends_with_what_has_ended_and_with_each_failure_and_its_command()
    {
        var failed = Test("Suite.Pull", "Fail");
        failed.Add(new XElement("failure", new XElement("message", new XCData("should be <null>\n\nbut was refused"))));
        Write("Suite+part", Test("Suite.Other", "Pass"), failed);
        WriteFile("Suite+part.ended", "the agent of node2 ended with 70\n  disk is gone\n");
        WriteFile("Suite+part.log", "time=1 level=fatal msg=\"a loop failed\"\n");
        Write("green", Test("Suite.Kill", "Pass"));
        WriteFile("green.ended", "ended as its test wanted\n");
        WriteFile("target", "test-e2e\n");
        WriteFile("costs", "green\t1\t1\n");

        (await SummarizeAsync(1)).ShouldBe(
        [
            "ended in Suite+part:",
            "  the agent of node2 ended with 70",
            "    disk is gone",
            "  time=1 level=fatal msg=\"a loop failed\"",
            "failed: Suite.Pull",
            "    should be <null>",
            "    but was refused",
            "  repeat: make test-e2e ONLY=Suite+part ARGS=\"-method Suite.Pull\"",
            "2 passed, 1 failed, 0 skipped",
        ]);
    }

    [Fact]
    public void The_end_of_a_log_has_the_exception_of_a_long_stack_trace()
    {
        var trace = Enumerable.Range(1, 30).SelectMany(frame => new[] { $"   at F{frame}()", "--- End of stack trace ---" });

        EndedPrograms.EndOf(["Unhandled exception. IOException", .. trace])
            .ShouldBe(["Unhandled exception. IOException", "   at F1()", "   at F2()", "   at F3()"]);
    }

    [Fact]
    public void The_end_of_a_log_has_the_fatal_line_before_a_long_shutdown()
    {
        const string fatal = "time=1 level=fatal msg=failed";

        EndedPrograms.EndOf(["before", fatal, .. Enumerable.Repeat("time=2 level=info msg=stopping", 30)]).ShouldBe(["before", fatal]);
    }

    [Fact]
    public async Task A_green_run_ends_with_its_ten_dearest_suites()
    {
        Write("a", Test("Suite.Other", "Pass"));
        WriteFile("costs", string.Concat(Enumerable.Range(1, 12).Select(cost => $"suite{cost}\t{100 - cost}\t{cost}\n")));

        var lines = await SummarizeAsync(0);

        lines[1..^1].Select(line => line.Split(' ')[^1]).ShouldBe(Enumerable.Range(3, 10).Reverse().Select(cost => $"suite{cost}"));
        lines[^1].ShouldBe("1 passed, 0 failed, 0 skipped");
    }

    [Fact]
    public async Task A_failed_lint_fails_the_run_with_its_errors()
    {
        Write("a", Test("Suite.Other", "Pass"));
        WriteFile("lint.failed", "built Peili.Oci\nA.cs(1,1): error IDE0005: unused\nBuild FAILED.\nA.cs(1,1): error IDE0005: unused\n");

        (await SummarizeAsync(1)).ShouldBe(
            ["failed: make lint", "    A.cs(1,1): error IDE0005: unused", "  repeat: make lint", "1 passed, 1 failed, 0 skipped"]);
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

        var lines = await SummarizeAsync(1, ci: "true");
        lines[^4..^2].ShouldBe(["failed: Suite.Pull", "    CI allows no skip: no root"]);
        lines[^1].ShouldBe("1 passed, 1 failed, 1 skipped");
        (await SummarizeAsync(0))[^1].ShouldBe("1 passed, 0 failed, 2 skipped");
    }

    [Fact]
    public async Task A_crashed_suite_and_an_error_outside_of_tests_are_failures()
    {
        Write("a", Test("Suite.Other", "Pass"), new XElement("errors", new XElement("error", new XAttribute("type", "assembly-cleanup"))));
        await File.WriteAllTextAsync(Path.Combine(_folder, "b.log"), "Segmentation fault", TestContext.Current.CancellationToken);

        (await SummarizeAsync(1))[^3..].ShouldBe(["    Segmentation fault", "  repeat: make test ONLY=b", "1 passed, 2 failed, 0 skipped"]);
    }

    [Fact]
    public async Task The_summary_ends_with_what_was_left_out_and_with_the_notes_of_suites()
    {
        Write("a", Test("Suite.Other", "Pass"));
        File.WriteAllText(Path.Combine(_folder, "a.log"), "any output\nsummary: the k3s tests ran on a stand-in\n");
        File.WriteAllLines(Path.Combine(_folder, "left-out.txt"), ["Peili.K3s.Tests.K3sTests.One", "Peili.K3s.Tests.K3sTests.Two"]);

        (await SummarizeAsync(0))[^4..].ShouldBe(
        [
            "Left to make test-e2e, wholly or in part:",
            "  Peili works on k3s",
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

    private void WriteFile(string name, string text) => File.WriteAllText(Path.Combine(_folder, name), text);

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
