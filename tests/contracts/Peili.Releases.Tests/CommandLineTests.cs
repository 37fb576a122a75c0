using System.Text.RegularExpressions;
using Peili.LocalCluster.Network;

namespace Peili.Releases.Tests;

/// <summary>Every command, option and word of the last release's command lines, and how its commands end.</summary>
[Tier(Tier.E2E)]
public sealed partial class CommandLineTests
{
    private const int MostMilliseconds = 60_000;

    // {host} is a folder for --host-root, {none} an address of this machine where nobody listens.
    private static readonly string[] s_commandLines =
    [
        "", "nonsense", "--help", "--version", "version", "serve", "serve --help", "serve --insecure --log-level Loud", "serve --insecure --tls-ca /ca.crt",
        "serve --insecure --node-name", "serve --config {host}/none.yaml", "serve --insecure --relay-wait 2x", "serve --insecure --uploads 0",
        "configure --host-root {host}/none", "configure --host-root {host} --flavor none", "configure --host-root {host} --flavor k0s --no-agent --mirror http://m",
        "configure --host-root {host} --hosts-dir /certs.d --dry-run", "configure --host-root {host} --hosts-dir /certs.d --no-agent",
        "configure --host-root {host} --hosts-dir /certs.d --registries-yaml /none.yaml", "cleanup --host-root {host}", "cleanup --host-root {host}/none",
        "check --host-root {host}", "check --host-root {host} --output none", "remediate --host-root {host} --dry-run",
        "status --ops-address {none}", "locate --ops-address {none} redis:7", "locate", "completion bash", "completion none",
    ];

    [Theory]
    [InlineData("peili-agent")]
    [InlineData("peili-operator")]
    [InlineData("kubectl-peili")]
    public async Task Every_command_and_option_is_still_there(string program) =>
        Recording.ShouldHaveAllOf($"{program}.options", await OptionsAsync(program, []));

    [Fact]
    public async Task Every_command_line_ends_as_it_did()
    {
        using var host = new HostFolder();
        var none = FreePort.Find();
        var ends = new List<string>();
        foreach (var line in s_commandLines)
        {
            var arguments = line.Replace("{host}", host.Path, StringComparison.Ordinal).Replace("{none}", $"{none}", StringComparison.Ordinal);
            ends.Add($"{(await ProgramRun.RunAsync("peili-agent", arguments.Split(' ', StringSplitOptions.RemoveEmptyEntries))).Status} {line}");
        }

        Recording.ShouldHaveAllOf("peili-agent.ends", ends);
    }

    /// <summary>Read from the help of each command, as people find them.</summary>
    private static async Task<IEnumerable<string>> OptionsAsync(string program, string[] command)
    {
        var (status, help, errors) = await ProgramRun.RunAsync(program, [.. command, "--help"]);
        (status, errors).ShouldBe((0, ""));
        var lines = new List<string>();
        var section = "";
        foreach (var line in help.Split('\n'))
        {
            if (Heading().Match(line) is { Success: true } heading)
            {
                section = heading.Groups["name"].Value;
            }
            else if (section == "Options" && Entry().Match(line) is { Success: true } option)
            {
                // Words to choose from are a line each, what stands for a value is not: that is only said to people.
                var value = option.Groups["value"].Value;
                string[] values = value.Contains('|', StringComparison.Ordinal) ? value.Split('|') : [value.Length > 0 ? "VALUE" : ""];
                lines.AddRange(option.Groups["name"].Captures.SelectMany(name => values.Select(word => string.Join(' ', [.. command, name.Value, word]).Trim())));
            }
            else if (section == "Commands" && Entry().Match(line) is { Success: true } below)
            {
                string[] name = [.. command, below.Groups["name"].Value];
                lines.Add(string.Join(' ', name));
                lines.AddRange(await OptionsAsync(program, name));
            }
        }

        return lines;
    }

    [GeneratedRegex(@"^(?<name>[A-Z]\w+):", RegexOptions.None, MostMilliseconds)]
    private static partial Regex Heading();

    [GeneratedRegex(@"^  (?<name>[-?\w]+)(?:, (?<name>[-?\w]+))*(?: <(?<value>[^>]+)>)*(?: .*)?$", RegexOptions.None, MostMilliseconds)]
    private static partial Regex Entry();
}
