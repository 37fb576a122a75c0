using System.CommandLine;
using k8s.Exceptions;
using Peili.AgentApi.Arguments;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Features.LoadedImages;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary>The commands of <c>kubectl peili</c>.</summary>
internal static class PluginCommandLine
{
    /// <summary>Runs what the arguments say; returns the exit status.</summary>
    public static async Task<int> RunAsync(string[] arguments)
    {
        var root = Create();
        if (arguments is [Completion.Command, .. var words])
        {
            return Completion.Write(root, words);
        }

        var parsed = root.Parse(arguments);
        if (parsed.Action is HelpWithExamples)
        {
            return Help(parsed);
        }

        if (parsed.Errors.Count > 0)
        {
            return Refuse(parsed.UnmatchedTokens is [var unknown, ..] ? $"unknown command or option {unknown}; see --help" : parsed.Errors[0].Message, ExitStatus.Usage);
        }

        try
        {
            return await parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false, ProcessTerminationTimeout = TimeSpan.FromSeconds(5) });
        }
        catch (UsageException exception)
        {
            return Refuse(exception.Message, ExitStatus.Usage);
        }
        catch (WrongNamespaceException exception)
        {
            // For status, a namespace without an operator is a problem that it has found.
            var isStatus = parsed.CommandResult.Command.Name == StatusCommand.Name;
            return Refuse(exception.Message, isStatus ? ExitStatus.Wrong : ExitStatus.CouldNotTell);
        }
        catch (LoadException exception)
        {
            await Console.Error.WriteLineAsync($"kubectl peili: {exception.Message}");
            return ExitStatus.Wrong;
        }
        catch (ApiException exception)
        {
            return Refuse(Advice.For(exception), ExitStatus.CouldNotTell);
        }
        catch (Exception exception) when (exception is KubeConfigException or IOException or UnauthorizedAccessException or InvalidDataException)
        {
            return Refuse(exception.Message, ExitStatus.CouldNotTell);
        }
        catch (TimeoutException exception)
        {
            return Refuse(exception.Message, ExitStatus.CouldNotTell);
        }
        catch (OperationCanceledException)
        {
            return ExitStatus.Interrupted;
        }
    }

    /// <summary>All commands.</summary>
    public static RootCommand Create()
    {
        var version = new Command("version", "Print the version of this plugin and exit.");
        version.SetAction(_ => Console.WriteLine(PluginVersion.Current));
        var root = new RootCommand(
            "Peili lets Kubernetes nodes pull container images from each other. This plugin installs it, and shows whether it works. "
            + "Its messages cite pages of the manual, which is in the folder docs beside the plugin. "
            + "Exit status 0: no problem; 1: a problem, or not found; 2: unsupported node; 3: unknown; 64: invalid option.")
        {
            InstallCommand.Create(),
            UninstallCommand.Create(),
            StatusCommand.Create(),
            NodesCommand.Create(),
            CheckCommand.Create(),
            LocateCommand.Create(),
            PullsCommand.Create(),
            CoverageCommand.Create(),
            LoadCommand.Create(),
            ImagesCommand.Create(),
            UnloadCommand.Create(),
            SaveCommand.Create(),
            BundleCommand.Create(),
            BootstrapCommand.Create(),
            version,
        };
        foreach (var option in ClusterOptions.All)
        {
            root.Options.Add(option);
        }

        HelpWithExamples.AddTo(root);

        return root;
    }

    /// <summary>The help with the name that one types: System.CommandLine knows that of the file.</summary>
    private static int Help(ParseResult parsed)
    {
        using var text = new StringWriter();
        var status = parsed.Invoke(new InvocationConfiguration { Output = text });
        Console.Write(text.ToString().Replace("kubectl-peili", "kubectl peili", StringComparison.Ordinal));
        return status;
    }

    private static int Refuse(string message, int status)
    {
        Console.Error.WriteLine($"kubectl peili: {message.ReplaceLineEndings(" ")}");
        return status;
    }
}
