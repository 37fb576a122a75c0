using Peili.Docs.Tests.Support;
using Peili.LocalCluster.Processes;

namespace Peili.Docs.Tests;

/// <summary>Every YAML file that users supply has the limits that docs/standalone.md names.</summary>
public sealed class YamlLimitTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("peili-yaml-").FullName;

    public static MatrixTheoryData<string, string> Cases => new(
        [
            "peili-agent configure --dry-run --host-root . --hosts-dir /certs.d --config",
            "peili-agent configure --dry-run --host-root . --hosts-dir /certs.d --registries-yaml",
            "peili-operator wait --kubeconfig",
            "kubectl-peili status --kubeconfig",
        ],
        ["nesting", "nesting by aliases", "repetition by aliases", "cycle", "length"]);

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task File_beyond_a_limit_is_refused_in_one_line(string command, string fault)
    {
        var (yaml, reason) = fault switch
        {
            "nesting" => ($"a: {new string('[', 200_000)}{new string(']', 200_000)}", "nested more than 100 deep"),
            "nesting by aliases" => (Chain(200, previous => previous), "nested more than 100 deep"),
            "repetition by aliases" => (Chain(60, previous => $"{previous}, {previous}"), "more than 500000 values"),
            "cycle" => ("a: &a [*a]", "contains itself"),
            _ => (new string('#', (16 * 1024 * 1024) + 1), "must be at most"),
        };
        await File.WriteAllTextAsync(Path.Combine(_folder, "input.yaml"), yaml, TestContext.Current.CancellationToken);
        var words = command.Split(' ');

        var result = await Command.RunAsync(
            "env", ["-C", _folder, Programs.Find(words[0])!, .. words[1..], "input.yaml"], "", TestContext.Current.CancellationToken);

        result.ExitCode.ShouldBeOneOf(1, 3, 64);
        var line = result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries).ShouldHaveSingleItem();
        line.ShouldContain("input.yaml");
        line.ShouldContain(reason);
    }

    [Theory]
    [InlineData("--config", "a: 1\nb: 2\n\tc: 3\n", "3:1")]
    [InlineData("--config", "a: |\n  \ttext\nb:\n\n\tc: x\n\td: y\n", "5:1")]
    [InlineData("--registries-yaml", "a: 1\nb:\n\t- x\nd: 1\n", "3:1")]
    public async Task Tab_is_reported_in_its_line(string option, string yaml, string position)
    {
        var path = Path.Combine(_folder, "input.yaml");
        await File.WriteAllTextAsync(path, yaml, TestContext.Current.CancellationToken);
        string[] arguments = ["configure", "--dry-run", "--host-root", ".", "--hosts-dir", "/certs.d", option, "input.yaml"];

        var result = await Command.RunAsync(
            "env", ["-C", _folder, Programs.Find("peili-agent")!, .. arguments], "", TestContext.Current.CancellationToken);

        result.Error.ShouldContain($"input.yaml:{position}: the line begins with a tab");
    }

    private static string Chain(int length, Func<string, string> items) =>
        "a0: &a0 [x]\n" + string.Concat(Enumerable.Range(1, length).Select(index => $"a{index}: &a{index} [{items($"*a{index - 1}")}]\n"));
}
