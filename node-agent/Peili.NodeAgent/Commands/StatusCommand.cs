using System.CommandLine;
using Peili.AgentApi.Reports.Status;
using Peili.NodeAgent.Mirror.Node.Checks;
using Peili.Terminal;

namespace Peili.NodeAgent.Commands;

/// <summary><c>peili-agent status</c>: how the agent of this node is, and whom it sees.</summary>
internal static class StatusCommand
{
    public static Command Create()
    {
        var command = new HelpfulCommand(
            "status",
            "Show the status of the agent on this node. "
            + "Lists containerd, other nodes, transfers, and a remedy for each problem. Exit status 1 if the agent is not ready.",
            """
            peili-agent status
            peili-agent status --watch                # until Ctrl-C, even if the agent restarts
            peili-agent status --output wide          # all nodes and columns, totals since the start
            peili-agent status --output json | jq -r '.overlay.members[] | select(.condition) | .name'
            kubectl -n peili-system exec POD -- peili-agent status
            """);
        command.Options.Add(CommonOptions.OperationsAddress);
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellationToken) => Answers.ShowAsync(parsed, (progress, token) => AskAsync(parsed, progress, token), cancellationToken));
        return command;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        progress.Say("querying the agent");
        var answer = await OperationsClient.GetAsync(parsed.GetRequiredValue(CommonOptions.OperationsAddress), "/status", cancellationToken);
        var status = OperationsClient.Read(answer, AgentStatusJson.Default.AgentStatus);
        return new Answer(answer, page => StatusTable.Write(status, page), status.NotReady is null ? 0 : ExitCodes.Failure, status.Started);
    }
}
