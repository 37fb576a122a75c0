using System.CommandLine;
using System.Text.Json;
using Peili.Kubectl.Status.Overview;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili status</c>: the whole installation at a glance.</summary>
internal static class StatusCommand
{
    public const string Name = "status";

    public static Command Create()
    {
        var command = new HelpfulCommand(
            Name,
            "Show whether Peili works, and the remedy for each problem. "
            + "Lists RegistryMirrors, operator, agents, nodes by flavor and verdict, and traffic saved. "
            + "Exit status 0: no problem; 1: a problem, or agents that still start; 3: unknown.",
            "kubectl peili status --watch");
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellation) => Answers.ShowAsync(parsed, (progress, token) => AskAsync(parsed, progress, token), cancellation));
        return command;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        progress.Say("looking for the installation");
        using var installation = await ClusterOptions.DiscoverAsync(parsed, cancellationToken);
        progress.Say($"querying {installation.Server}");
        var overview = await InstallationOverview.ReadAsync(installation, StatusFeatures.All, DateTimeOffset.UtcNow, cancellationToken);
        return new Answer(
            JsonSerializer.SerializeToUtf8Bytes(overview, OverviewJson.Readable().InstallationOverview),
            report => OverviewTable.Write(report, overview, DateTimeOffset.UtcNow),
            overview.Problems.Any(problem => problem.IsWrong) ? ExitStatus.Wrong : ExitStatus.Success);
    }
}
