using System.CommandLine;
using System.Text.Json;
using Peili.Kubectl.Agents;
using Peili.Kubectl.Api;
using Peili.Kubectl.Coverage;
using Peili.Kubectl.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Operator.Resources;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili coverage</c>: the workloads that could not start on another node if the registries failed now.</summary>
internal static class CoverageCommand
{
    /// <summary>Each pool needs a kubectl process of its own.</summary>
    private const int ConcurrentPools = 4;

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
        Description = "Namespace of the installation.",
        HelpName = "NAME",
        DefaultValueFactory = _ => ClusterOptions.DefaultNamespace,
    };

    static CoverageCommand() =>
        s_withoutNodes.CompletionSources.Add(Completion.Names((installation, cancellation) => installation.ReadNodesAsync(cancellation)));

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "coverage",
            "Predict which workloads could not start on another node if the registries failed now. Queries agents through kubectl "
            + "port-forward. Exit status 0: all could start; 1: one could not; 3: unknown.",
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

    /// <summary>A known failure outweighs what is unknown.</summary>
    public static int StatusOf(CoverageReport report, bool isStrict) =>
        report.Workloads.SelectMany(workload => workload.Images).Select(image => image.Verdict).ToHashSet() is var verdicts
        && verdicts.Any(verdict => verdict > CoverageVerdict.Unknown || (isStrict && verdict == CoverageVerdict.OneCopy)) ? ExitStatus.Wrong
        : report.Unread.Count > 0 || verdicts.Contains(CoverageVerdict.Unknown) ? ExitStatus.CouldNotTell
        : ExitStatus.Success;

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        using var installation = ClusterOptions.Connect(parsed, inNamespace: parsed.GetRequiredValue(s_installation));
        var scope = new ListOptions
        {
            Namespace = parsed.GetValue(s_all) ? null : ClusterOptions.NamespaceOf(parsed) ?? installation.ContextNamespace,
            LabelSelector = parsed.GetValue(s_selector) is { Length: > 0 } selector ? selector : null,
        };
        progress.Say("reading workloads and nodes");
        var reading = WorkloadReader.ReadAsync(installation.Client, scope, cancellationToken);
        var (mirrors, statuses) = (installation.ReadMirrorsAsync(cancellationToken), installation.ReadNodesAsync(cancellationToken));
        var agents = AgentDirectory.ReadAsync(installation, cancellationToken);
        var nodes = await ReadNodesAsync(installation, cancellationToken);
        var exclusions = Exclusions.Parse(parsed.GetValue(s_withoutNodes) ?? [], parsed.GetValue(s_withoutZones) ?? [], nodes);
        var (workloads, unread) = await reading;
        var groups = new NodeGroups(nodes.Where(node => !exclusions.Contains(node)), await mirrors, await statuses);
        var plan = new CoveragePlan(workloads, groups, hasSandbox: !parsed.GetValue(s_skipSandbox));

        var client = new CopiesClient(installation, await agents, nodes, await statuses, exclusions, progress);
        var answers = new Dictionary<AgentPool, PoolAnswer>();
        foreach (var batch in plan.ListQuestions().Chunk(ConcurrentPools))
        {
            var results = await Task.WhenAll(batch.Select(pool => client.AskAsync(pool.Key, pool.Value, cancellationToken)));
            foreach (var (pool, answer) in batch.Zip(results))
            {
                answers[pool.Key] = answer;
            }
        }

        var report = plan.Evaluate(answers);
        var older = (await statuses).Count(CopiesClient.IsOlder);
        string[] notes = older == 0 ? [] :
            [$"{older} nodes run agents before 0.3.0. Their copies count, but pulls on these nodes may differ from the prediction."];

        // In a pipeline, a misspelt namespace must not pass as safe.
        unread = workloads.Count == 0 && unread.Count == 0 ? ["no workload was found: check the namespace and the selector"] : unread;
        report = report with { Unread = [.. unread, .. report.Unread], Notes = [.. report.Notes, .. notes] };
        return new Answer(
            JsonSerializer.SerializeToUtf8Bytes(report, CoverageJson.Default.CoverageReport),
            text => CoverageTable.Write(text, report, parsed.GetValue(s_wrong)),
            StatusOf(report, parsed.GetValue(s_strict)));
    }

    private static async Task<IReadOnlyList<Node>> ReadNodesAsync(Installation installation, CancellationToken cancellationToken) =>
        (await installation.Client.ListAsync(
            ResourceKinds.Of(WorkloadJson.Default.Node),
            new ListOptions(),
            node => node with { Metadata = node.Metadata with { Annotations = null, Unknown = null } },
            cancellationToken)).Items;
}
