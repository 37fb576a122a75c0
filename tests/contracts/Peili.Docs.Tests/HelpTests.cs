using Peili.Docs.Tests.Support;
using Peili.LocalCluster.Processes;

namespace Peili.Docs.Tests;

/// <summary><c>--help</c> of every command of every program.</summary>
public sealed class HelpTests : IDisposable
{
    private const string KubeConfig = """
        clusters: [{name: c, cluster: {server: "https://127.0.0.1:1"}}]
        contexts: [{name: x, context: {cluster: c}}]
        current-context: x
        """;

    private readonly string _home = Directory.CreateTempSubdirectory("peili-help-").FullName;

    public static TheoryData<string> Names => [.. Programs.Ours];

    public void Dispose() => Directory.Delete(_home, recursive: true);

    [Theory]
    [MemberData(nameof(Names))]
    [Tier(Tier.E2E)]
    public async Task Help_is_the_same_with_valid_broken_or_no_configuration(string program)
    {
        var broken = Write("broken", "a: [");
        string[][] environments =
        [
            [$"KUBECONFIG={Write("kubeconfig", KubeConfig)}", $"PEILI_CONFIG={Write("agent.yaml", "zone: a")}"],
            [$"KUBECONFIG={broken}", $"PEILI_CONFIG={broken}"],
        ];
        var commands = await Programs.CommandsAsync(program);
        commands.ShouldContain("version");

        foreach (var command in commands.Select(command => new[] { command }).Append([]))
        {
            var expected = await HelpAsync(program, command, ["KUBECONFIG="]);
            expected.ShouldContain("Usage:");
            foreach (var environment in environments)
            {
                (await HelpAsync(program, command, environment)).ShouldBe(expected);
            }
        }
    }

    [Theory]
    [MemberData(nameof(Names))]
    public async Task Overview_has_one_line_for_each_command(string program)
    {
        var overview = await HelpAsync(program, [], []);

        var lines = overview.Split("Commands:")[1].Split('\n', StringSplitOptions.RemoveEmptyEntries);
        lines.Length.ShouldBe((await Programs.CommandsAsync(program)).Count, overview);
    }

    private async Task<string> HelpAsync(string program, string[] command, string[] environment)
    {
        string[] arguments = [$"HOME={_home}", .. environment, Programs.Find(program)!, .. command, "--help"];
        var result = await Command.RunAsync("env", arguments, "", TestContext.Current.CancellationToken);

        var call = string.Join(' ', [.. environment, program, .. command]);
        result.Error.ShouldBeEmpty(call);
        return result.OutputOrThrow(call);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_home, name);
        File.WriteAllText(path, text);
        return path;
    }
}
