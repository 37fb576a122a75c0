using System.CommandLine;
using k8s.Exceptions;
using Peili.Kubernetes.Rest;
using Peili.Operator.Common;
using Peili.Terminal;

namespace Peili.Operator.Commands;

/// <summary>The commands of peili-operator.</summary>
internal static class OperatorCommandLine
{
    private const int Success = 0;
    private const int Failure = 1;

    /// <summary>sysexits' EX_USAGE: an option is wrong; one line on standard error names it.</summary>
    public const int Usage = 64;

    /// <summary>Runs what the arguments say; returns the exit status.</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var parsed = Create().Parse(arguments);
        if (parsed.Action is not HelpWithExamples && parsed.Errors.Count > 0)
        {
            return Refuse(parsed.UnmatchedTokens is [var unknown, ..] ? $"unknown command or option {unknown}; see --help" : parsed.Errors[0].Message, Usage);
        }

        try
        {
            return await parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = null });
        }
        catch (Exception exception) when (exception is KubeConfigException or ApiException or IOException or TimeoutException)
        {
            return Refuse(exception.Message, Failure);
        }
    }

    private static RootCommand Create()
    {
        var version = new Command("version", "Print the version and exit.");
        version.SetAction(_ =>
        {
            Console.WriteLine(OperatorVersion.Current);
            return Success;
        });
        var root = new RootCommand(
            "Peili's operator. Runs an agent on each node that a RegistryMirror selects, and reports the status of each node.")
        {
            RunCommand.Create(),
            WaitCommand.Create(),
            ReleaseCommand.Create(),
            SyncCommand.Create(),
            version,
        };
        HelpWithExamples.AddTo(root);
        return root;
    }

    /// <summary>Prints an error and returns the exit status.</summary>
    public static int Refuse(string message, int status)
    {
        Console.Error.WriteLine($"peili-operator: {message.ReplaceLineEndings(" ")}");
        return status;
    }
}
