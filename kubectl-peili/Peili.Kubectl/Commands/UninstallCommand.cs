using System.CommandLine;
using Peili.Kubectl.Features.Install;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili uninstall</c>: restores the nodes, and removes Peili.</summary>
internal static class UninstallCommand
{
    private static readonly Option<bool> s_yes = new("--yes", "-y")
    {
        Description = "Do not ask before removing loaded images. Without a terminal as its input, the command never asks.",
    };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "uninstall",
            "Remove Peili from the cluster and its nodes. "
            + "Removes its resources, loaded images, its changes on the nodes, its images, the operator and the CRDs. Run it again "
            + "after an interruption. Exit status 0: removed; 1: removed, but a node keeps the images; 3: failed.",
            "kubectl peili uninstall --dry-run")
        {
            s_yes, SetupOptions.DryRun, SetupOptions.Timeout,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        using var installation = ClusterOptions.Connect(parsed);
        using var progress = Progress.Start();
        var uninstaller = new Uninstaller(installation, new Steps(progress, SetupOptions.TimeoutOf(parsed)));
        var isComplete = await uninstaller.RunAsync(parsed.GetValue(SetupOptions.DryRun), parsed.GetValue(s_yes), cancellationToken);
        return isComplete ? ExitStatus.Success : ExitStatus.Wrong;
    }
}
