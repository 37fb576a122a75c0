using System.CommandLine;
using Peili.AgentApi.Reports.Status;
using Peili.Flavors;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary><c>peili-agent locate</c>: which nodes hold an image or a blob.</summary>
internal static class LocateCommand
{
    private static readonly Argument<string> Reference = new("REF")
    {
        Description = "Image name (redis:7, registry.example/team/app:1, host/repository@sha256:...), or the digest of one blob.",
    };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "locate",
            "List the nodes that hold an image or a digest. Exit status 1 if no node does.",
            """
            peili-agent locate redis:7
            peili-agent locate registry.example/team/app:1.4 --watch     # follow its distribution
            peili-agent locate sha256:4fa2... --output json
            """)
        {
            Reference,
        };
        command.Options.Add(CommonOptions.OperationsAddress);
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellationToken) => Answers.ShowAsync(parsed, (progress, token) => AskAsync(parsed, progress, token), cancellationToken));
        return command;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        progress.Say("querying the agent and the other nodes");
        var answer = await OperationsClient.GetAsync(
            parsed.GetRequiredValue(CommonOptions.OperationsAddress),
            $"/locate?ref={Uri.EscapeDataString(parsed.GetRequiredValue(Reference))}",
            cancellationToken);
        var report = OperationsClient.Read(answer, AgentStatusJson.Default.LocateReport);
        var status = report.Holders.Any(holder => holder.Holds == true) ? 0 : ExitCodes.Failure;
        return new Answer(answer, page => LocateTable.Write(report, page, FlavorTools.Shell), status);
    }
}
