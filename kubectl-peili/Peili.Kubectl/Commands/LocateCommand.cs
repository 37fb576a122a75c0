using System.CommandLine;
using Peili.AgentApi.Reports.Status;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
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
            "List the nodes that hold an image or a digest. Queries a ready agent through kubectl port-forward. "
            + "Exit status 1 if no node does, and 3 if none was found, but some could not be asked.",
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
        var agents = await AgentDirectory.ReadAsync(installation, cancellationToken);
        var (json, report) = await AskAnyAsync(agents);
        var unasked = FindUnasked(agents, report);

        // An agent that is cut off from most others knows little.
        if (unasked.Count(agent => agent.Pod.IsReady) > report.Asked?.Count)
        {
            (json, report) = await AskAnyAsync(unasked);
            unasked = FindUnasked(agents, report);
        }

        List<string> names = [.. unasked.Select(agent => agent.Node).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        return new Answer(json, page => Write(page, report, names, ToolsOf(agents, report)), ExitStatusOf(report, names));

        Task<(byte[] Json, LocateReport Report)> AskAnyAsync(IEnumerable<Agent> candidates) => AgentDirectory.AskAnyAsync(
            installation,
            candidates,
            progress,
            connection => connection.GetAsync(question, AgentStatusJson.Default.LocateReport, cancellationToken),
            cancellationToken);
    }

    /// <summary>Returns the agents that the one which has answered does not know, or takes for dead.</summary>
    private static List<Agent> FindUnasked(IReadOnlyList<Agent> agents, LocateReport report) =>
        report.Asked is { } asked ? [.. agents.Where(agent => agent.Node.Length > 0 && !asked.Contains(agent.Node))] : [];

    /// <summary>Returns the tools of the holders, or else of all nodes. Among several flavors, one is likely to have a shell.</summary>
    private static FlavorTools ToolsOf(IReadOnlyList<Agent> agents, LocateReport report)
    {
        var concerned = agents.Where(agent => report.Holders.Count == 0 || report.Holders.Any(holder => holder.Node == agent.Node));
        var flavors = concerned.Select(agent => Node.FlavorOfVariant(agent.Pod.Metadata.Labels?.GetValueOrDefault(Node.FlavorLabel)));
        return flavors.Distinct().ToList() is [var only] ? FlavorCatalog.BuiltIn.GetOrUnknown(only).Tools : FlavorTools.Shell;
    }

    private static int ExitStatusOf(LocateReport report, List<string> unasked)
    {
        if (report.Holders.Any(holder => holder.Holds == true))
        {
            return ExitStatus.Success;
        }

        var isIncomplete = unasked.Count > 0 || report.IsSample || report.Holders.Any(holder => holder.Holds is null);
        return isIncomplete ? ExitStatus.CouldNotTell : ExitStatus.Wrong;
    }

    private static void Write(TextReport page, LocateReport report, List<string> unasked, FlavorTools tools)
    {
        if (report.Holders.Count == 0 && unasked.Count > 0)
        {
            page.Paragraph($"no node that was asked offers {report.Reference}");
        }
        else
        {
            LocateTable.Write(report, page, tools);
        }

        if (unasked.Count > 0)
        {
            page.Paragraph($"These nodes could not be asked, and may have it: {NameList.Join(unasked)}. See kubectl peili status.");
        }
    }
}
