using System.Text.RegularExpressions;
using Peili.Docs.Tests.Support;
using Peili.LocalCluster;
using Peili.LocalCluster.Processes;

namespace Peili.Docs.Tests;

/// <summary><c>make bench</c> lists the benchmarks, and starts one by its name. No test here runs a benchmark.</summary>
[Tier(Tier.Integration)]
public sealed partial class BenchmarkListTests
{
    // Replaces the inner make, which would set up, compile and measure, by a command that prints its target.
    private const string FakeMake = "MAKE=echo";
    private const string RunTarget = "_run-bench";

    [Fact]
    public async Task Without_a_name_it_lists_every_benchmark_and_runs_nothing()
    {
        var source = await File.ReadAllTextAsync(
            Checkout.PathOf("tests", "tools", "Peili.Bench", "Benchmarks.cs"), TestContext.Current.CancellationToken);

        var output = (await MakeBenchAsync("", FakeMake)).OutputOrThrow("make bench");

        var names = ParseNames(output);
        names.ShouldContain("agent");
        names.ShouldBeUnique();
        names.Length.ShouldBe(source.AsSpan().Count("new("), "scripts/test/list-benchmarks must parse every entry of Benchmarks.cs");
        output.ShouldNotContain(RunTarget);
    }

    [Theory]
    [InlineData("nonsense", "nonsense")]
    [InlineData("her", "her")]
    [InlineData("--nodes 5", "--nodes")]
    public async Task Unknown_name_gets_an_error_and_the_list(string arguments, string name)
    {
        var result = await MakeBenchAsync(arguments, FakeMake);

        result.ExitCode.ShouldNotBe(0);
        result.Error.ShouldContain($"bench: there is no benchmark \"{name}\"");
        ParseNames(result.Error).ShouldBe(await ListNamesAsync());
        result.Output.ShouldNotContain(RunTarget);
    }

    [Fact]
    public async Task Every_listed_name_starts_a_run()
    {
        foreach (var name in await ListNamesAsync())
        {
            (await MakeBenchAsync(name, FakeMake)).OutputOrThrow(name).ShouldContain(RunTarget);
        }
    }

    [Fact]
    public async Task Run_sets_up_and_compiles_and_then_passes_the_options()
    {
        var commands = (await MakeBenchAsync("herd --containerd 2.1 --pieces", "--dry-run")).OutputOrThrow("make bench");

        commands.ShouldContain("scripts/setup/install-packages");
        commands.ShouldContain("scripts/build/build-programs --native");
        commands.ShouldEndWith("/Peili.Bench herd --containerd 2.1 --pieces\n");
    }

    [Fact]
    public async Task Manual_names_only_listed_benchmarks()
    {
        var named = Page.All.SelectMany(page => page.Lines)
            .SelectMany(line => BenchCommand.Matches(line).Select(match => match.Groups["name"].Value))
            .ToArray();

        named.ShouldNotBeEmpty();
        named.Except(await ListNamesAsync(), StringComparer.Ordinal).ShouldBeEmpty();
    }

    [GeneratedRegex("""make bench ARGS="?(?<name>[a-z-]+)""", RegexOptions.None, matchTimeoutMilliseconds: 60_000)]
    private static partial Regex BenchCommand { get; }

    private static async Task<string[]> ListNamesAsync() => ParseNames((await MakeBenchAsync("", FakeMake)).OutputOrThrow("make bench"));

    private static string[] ParseNames(string list) =>
    [
        .. list.Split('\n')
            .Where(line => line.StartsWith("  ", StringComparison.Ordinal))
            .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries)[0]),
    ];

    // ARGS is always set, because the make that runs these tests passes its own down.
    private static Task<CommandResult> MakeBenchAsync(string arguments, string option) => Command.RunAsync(
        "make",
        ["--no-print-directory", "--directory", Checkout.PathOf(), "bench", $"ARGS={arguments}", option],
        "",
        TestContext.Current.CancellationToken);
}
