using System.CommandLine;
using Peili.AgentApi.Arguments;
using Peili.NodeAgent.Common;
using Peili.Terminal;
using Peili.Terminal.Completion;

namespace Peili.NodeAgent.Commands;

/// <summary>The commands of peili-agent.</summary>
internal static class AgentCommandLine
{
    /// <summary>Runs what the arguments, the environment and the configuration file say; returns the exit status.</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var root = Create();
        if (Suggestions.TryAnswer(root, arguments))
        {
            return ExitCodes.Success;
        }

        var parsed = root.Parse(arguments);
        if (parsed.Action is HelpWithExamples)
        {
            // Before the configuration is read: help is needed most when that is wrong.
            return await parsed.InvokeAsync();
        }

        try
        {
            arguments = OptionSources.Complete(parsed, arguments, Environment.GetEnvironmentVariable);
            parsed = root.Parse(arguments);
        }
        catch (UsageException exception)
        {
            return Refuse(exception.Message);
        }

        if (parsed.Errors.Count > 0)
        {
            return Refuse(
                parsed.UnmatchedTokens is [var unknown, ..] ? $"unknown command or option {Given(unknown, arguments)}; see --help"
                : parsed.CommandResult.Command is RootCommand ? $"missing command ({string.Join(", ", root.Subcommands.Select(command => command.Name))}); see --help"
                : parsed.Errors[0].Message);
        }

        try
        {
            return await parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
        }
        catch (UsageException exception)
        {
            return Refuse(exception.Message);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            await Console.Error.WriteLineAsync($"peili-agent: {FailureAdvice.Of(exception)}");
            return ExitCodes.Failure;
        }
    }

    private static RootCommand Create()
    {
        var root = new RootCommand("Peili's node agent. Shares the images in this node's containerd with the other nodes of the cluster.")
        {
            ServeCommand.Create(),
            ConfigureCommand.Create(),
            CleanupCommand.Create(),
            RemediateCommand.Create(),
            CheckCommand.Create(),
            StatusCommand.Create(),
            LocateCommand.Create(),
            CompletionCommand.Create("peili-agent"),
            VersionCommand.Create(),
        };
        HelpWithExamples.AddTo(root);
        return root;
    }

    /// <summary>The argument a token comes from, so that a flag given a value is named together with it.</summary>
    private static string Given(string token, string[] arguments) =>
        Array.Find(arguments, argument => argument.EndsWith("=" + token, StringComparison.Ordinal)) ?? token;

    private static int Refuse(string message)
    {
        Console.Error.WriteLine($"peili-agent: {message.ReplaceLineEndings(" ")}");
        return ExitCodes.Usage;
    }
}
