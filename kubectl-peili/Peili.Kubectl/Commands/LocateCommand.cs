using System.CommandLine;
using Peili.AgentApi.Reports.Status;
using Peili.Kubectl.Common.Agents;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili locate</c>: which nodes hold an image or a blob.</summary>
internal static class LocateCommand
{
    private static readonly Argument<string> s_image = new("IMAGE")
    {
        Description = "Image name (redis:7, registry.example/team/app:1, host/repository@sha256:...), or the digest of one blob.",
    };

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "locate",
            "List the nodes that hold an image or a digest. Queries a ready agent through kubectl port-forward. Exit status 1 if no node does.",
            "kubectl peili locate registry.example/team/app:1")
        {
            s_image,
        };
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellation) => Answers.ShowAsync(parsed, (progress, token) => AskAsync(parsed, progress, token), cancellation));
        return command;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        using var installation = await ClusterOptions.DiscoverAsync(parsed, cancellationToken);
        progress.Say("looking for a ready agent");
        var question = $"/locate?ref={Uri.EscapeDataString(parsed.GetRequiredValue(s_image))}";
        var (json, answer) = await AgentDirectory.AskAnyAsync(
            installation,
            await AgentDirectory.ReadAsync(installation, cancellationToken),
            progress,
            connection => connection.GetAsync(question, AgentStatusJson.Default.LocateReport, cancellationToken),
            cancellationToken);
        return new Answer(json, page => LocateTable.Write(answer, page), answer.Holders.Any(holder => holder.Holds == true) ? ExitStatus.Success : ExitStatus.Wrong);
    }
}
