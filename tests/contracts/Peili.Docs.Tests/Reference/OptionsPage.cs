using Peili.Docs.Tests.Support;

namespace Peili.Docs.Tests.Reference;

/// <summary>Makes docs/reference/options.md from the help of the three programs.</summary>
internal static class OptionsPage
{
    private const string Introduction = """
        <!-- Generated from the programs' --help by `make docs`; do not edit. -->
        # Options

        Every command and option of [peili-agent](#peili-agent), [peili-operator](#peili-operator) and [kubectl peili](#kubectl-peili).
        `--help` prints the same, and examples.

        In Kubernetes, the operator sets the agent's options from the [fields of a RegistryMirror](api.md#registrymirror), and the
        [chart](../../config/chart/README.md) sets the operator's. The agent also reads options from
        [the environment and a file](../standalone.md#run-the-agent).
        """;

    /// <exception cref="InvalidOperationException">A command or an option has no description.</exception>
    public static async Task<string> WriteAsync()
    {
        List<string> sections = [Introduction];
        foreach (var program in Programs.Ours)
        {
            var name = program == "kubectl-peili" ? "kubectl peili" : program;
            var root = new HelpText(await Programs.HelpAsync(program));
            sections.Add($"## {name}\n\n{Describe(name, root.Description)}");
            foreach (var command in root.Commands)
            {
                sections.Add(WriteCommand($"{name} {command}", new HelpText(await Programs.HelpAsync(program, command))));
            }
        }

        return string.Join("\n\n", sections) + "\n";
    }

    public static string WriteCommand(string command, HelpText help)
    {
        var section = $"### {command}\n\n{Describe(command, help.Description)}";
        if (help.Parameters.Count == 0)
        {
            return section;
        }

        var rows = help.Parameters.Select(row => new[] { $"`{row.Name}`", Describe($"{command} {row.Name}", row.Description) });
        return $"{section}\n\n{Markdown.Table(["option", "description"], rows)}";
    }

    /// <summary>Help appends the value of a default to the description, as <c>[default: 2]</c>.</summary>
    private static string Describe(string subject, string help)
    {
        var description = help.Split("[default:")[0].TrimEnd();
        if (description.Length == 0)
        {
            throw new InvalidOperationException($"{subject} has no description");
        }

        // A default that is given in words, such as the host name, has another value on each machine.
        var describesDefault = description.Contains("(default:", StringComparison.Ordinal);
        return Markdown.Escape(describesDefault ? description : help);
    }
}
