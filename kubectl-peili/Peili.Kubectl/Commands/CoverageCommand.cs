using System.CommandLine;
using System.Text.Json;
using Peili.Kubectl.Features.Coverage;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili coverage</c>: the workloads that could not start on another node if the registries failed now.</summary>
internal static class CoverageCommand
{
    private static readonly Option<bool> s_all = new("--all-namespaces", "-A") { Description = "Check the workloads of all namespaces." };
    private static readonly Option<bool> s_wrong = new("--wrong") { Description = "Leave safe images out of the table." };
    private static readonly Option<bool> s_strict = new("--strict") { Description = "Exit with status 1 also for the verdict OneCopy." };

    private static readonly Option<string?> s_selector = new("--selector", "-l")
    {
        Description = "Only workloads with these labels, such as app=shop,tier!=test.",
        HelpName = "SELECTOR",
    };

    private static readonly Option<string[]> s_withoutNodes = new("--without-node")
    {
        Description = "Assume that this node is gone (repeatable, or a list with commas).",
        HelpName = "NAME",
    };

    private static readonly Option<string[]> s_withoutZones = new("--without-zone")
    {
        Description = "Assume that the nodes of this zone are gone (repeatable, or a list with commas).",
        HelpName = "ZONE",
    };

    private static readonly Option<bool> s_skipSandbox = new("--skip-sandbox")
    {
        Description = "Do not check the sandbox image, because new nodes come with it.",
    };

    private static readonly Option<string> s_installation = new("--peili-namespace")
    {
        Description = "Namespace of the installation (default: the operator's).",
        HelpName = "NAME",
    };

    static CoverageCommand() =>
        s_withoutNodes.CompletionSources.Add(Completion.Names((installation, cancellation) => installation.ReadNodesAsync(cancellation)));

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "coverage",
            "List the workloads that could not start on another node in an outage. "
            + "Sends dry runs of their pods, "
            + "and queries agents through kubectl port-forward. Exit status 0: all could start; 1: one could not; 3: unknown.",
            """
            kubectl peili coverage -A --wrong
            kubectl peili coverage -n shop -l tier=web --without-node node-7
            """)
        {
            s_all, s_selector, s_withoutNodes, s_withoutZones, s_wrong, s_strict, s_skipSandbox, s_installation,
        };
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellation) =>
            Answers.ShowAsync(parsed, (progress, token) => AskAsync(parsed, progress, token), cancellation));
        return command;
    }

    /// <summary>A known failure outweighs what is unknown. In the mode Inspect no pod would start, whatever its verdict.</summary>
    public static int StatusOf(CoverageReport report, bool isStrict)
    {
        var verdicts = report.Workloads.SelectMany(workload => workload.Images).Select(image => image.Verdict)
            .Concat(report.NewNodes.Where(node => node.HasBootstrap).Select(node => node.Verdict)).ToHashSet();
        if (report.AssumesMirroring
            || verdicts.Any(verdict => verdict > CoverageVerdict.Unknown || (isStrict && verdict == CoverageVerdict.OneCopy)))
        {
            return ExitStatus.Wrong;
        }

        return report.Unread.Count > 0 || verdicts.Contains(CoverageVerdict.Unknown) ? ExitStatus.CouldNotTell : ExitStatus.Success;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        using var installation = ClusterOptions.Connect(parsed, inNamespace: parsed.GetValue(s_installation));
        if (parsed.GetValue(s_installation) is null)
        {
            await installation.DiscoverNamespaceAsync(cancellationToken);
        }
        else
        {
            await installation.VerifyNamespaceAsync(s_installation.Name, cancellationToken);
        }

        var scope = new ListOptions
        {
            Namespace = parsed.GetValue(s_all) ? null : ClusterOptions.NamespaceOf(parsed) ?? installation.ContextNamespace,
            LabelSelector = parsed.GetValue(s_selector) is { Length: > 0 } selector ? selector : null,
        };
        var survey = new CoverageSurvey(installation, progress)
        {
            WithoutNodes = parsed.GetValue(s_withoutNodes) ?? [],
            WithoutZones = parsed.GetValue(s_withoutZones) ?? [],
            ChecksSandbox = !parsed.GetValue(s_skipSandbox),
        };
        var report = await survey.RunAsync(scope, cancellationToken);
        return new Answer(
            JsonSerializer.SerializeToUtf8Bytes(report, CoverageJson.Default.CoverageReport),
            text => CoverageTable.Write(text, report, parsed.GetValue(s_wrong)),
            StatusOf(report, parsed.GetValue(s_strict)));
    }
}
