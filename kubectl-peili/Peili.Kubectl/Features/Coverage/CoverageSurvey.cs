using Peili.Crds.BuiltIn;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Common.Workloads;
using Peili.Kubernetes.Rest;
using Peili.Terminal;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>One run of <c>kubectl peili coverage</c>: reads the cluster, asks the agents, and makes the report.</summary>
internal sealed class CoverageSurvey(Installation installation, Progress progress)
{
    /// <summary>Each DaemonSet needs a kubectl process of its own.</summary>
    private const int ConcurrentAgentSets = 4;

    private const string OperatorDown =
        "The operator has no leader. The nodes' states may be outdated, and lost copies are not replaced. See kubectl peili status.";

    private const string LeavingNodes =
        "Copies on nodes that are cordoned or being removed make no image Safe. To see what goes with them, use --without-node";

    public IReadOnlyList<string> WithoutNodes { get; init; } = [];

    public IReadOnlyList<string> WithoutZones { get; init; } = [];

    /// <summary>False if new nodes come with the sandbox image.</summary>
    public bool ChecksSandbox { get; init; }

    public async Task<CoverageReport> RunAsync(ListOptions scope, CancellationToken cancellationToken)
    {
        progress.Say("reading workloads and nodes");
        var nodes = await ReadNodesAsync(cancellationToken);
        var exclusions = Exclusions.Parse(WithoutNodes, WithoutZones, nodes);
        var mirrors = await installation.ReadMirrorsAsync(cancellationToken);
        var statuses = await installation.ReadNodesAsync(cancellationToken);
        var agents = await AgentDirectory.ReadAsync(installation, cancellationToken);
        var listing = await WorkloadReader.ReadAsync(installation.Client, scope, cancellationToken);
        var webhooks = await RegistryWebhooks.ReadAsync(installation.Client, cancellationToken);

        var admission = new PodAdmission(installation.Client, progress);
        var agentPods = new AgentPods(installation, agents);
        var agentImages = await agentPods.AdmitAsync(admission, cancellationToken);
        var workloads = await admission.AdmitAsync([.. listing.Sources.Where(source => !agentPods.Contains(source))], cancellationToken);

        var skipped = new List<string>();
        if (workloads.Any(workload => workload.Pulls.Count > 0))
        {
            var checking = MissingSecrets.ApplyAsync(installation.Client, scope.Namespace, workloads, cancellationToken);
            workloads = await Allowed.OrNullAsync(checking, "Pull secrets are assumed to exist", skipped) ?? workloads;
        }

        var daemonSetReader = new CriticalDaemonSetReader(installation.Client, admission, skipped);
        var daemonSets = await daemonSetReader.ReadAsync(scope.Namespace, cancellationToken);
        var isOperatorDown = await IsOperatorDownAsync(skipped, cancellationToken);
        var remaining = nodes.Where(node => !exclusions.Contains(node)).ToList();
        var operators = remaining.Count < nodes.Count ? await installation.ReadOperatorPodsAsync(cancellationToken) : [];
        var displacedOperator = DisplacedOperator.Find(operators, remaining);
        var groups = new NodeGroups(remaining, mirrors, statuses, agents.Select(agent => agent.Pod));
        var plan = new CoveragePlan(workloads, groups, ChecksSandbox);
        var newNodes = groups.All.Where(group => group.AgentSet is not null).DistinctBy(group => (group.AgentSet, group.Architecture))
            .Select(group => new NewNodePlan(
                group, mirrors.First(mirror => mirror.Metadata.Name == group.AgentSet!.Mirror),
                agentImages.GetValueOrDefault(group.AgentSet!, []), ChecksSandbox)
            {
                Nodes = remaining,
                Agents = [.. agents.Select(agent => agent.Pod)],
                DaemonSets = new NewNodeDaemonSets(group, nodes, daemonSets),
                IsOperatorDown = isOperatorDown,
                DisplacedOperator = displacedOperator,
            })
            .ToList();
        var questions = plan.ListQuestions().Concat(newNodes.SelectMany(node => node.ListQuestions(), (node, one) => (node.AgentSet, one)));
        var client = new CopiesClient(installation, agents, nodes, exclusions, progress);
        var answers = await AskAsync(client, questions, cancellationToken);

        var report = plan.Evaluate(answers);
        var pullsAlways = agentImages.Values.Any(images => images.Any(use => use.PullPolicy == AgentPullPolicy.Always));
        var outdatedSandboxes = mirrors.Select(mirror => OutdatedSandbox.FindWarning(mirror, answers)).OfType<string>();
        return report with
        {
            NewNodes = [.. newNodes.Select(node => node.Evaluate(answers.GetValueOrDefault(node.AgentSet)))],
            Unread = [.. UnreadOf(listing), .. report.Unread],
            Warnings =
            [
                .. report.Warnings,
                .. isOperatorDown ? [OperatorDown] : Array.Empty<string>(),
                .. NameList.Note(LeavingNodes, remaining.Where(node => node.IsLeaving).Select(node => node.Name)),
                .. pullsAlways ? [$"{AgentPullPolicy.Warning} {AgentPullPolicy.Remedy}"] : Array.Empty<string>(),
                .. ChecksSandbox ? outdatedSandboxes : [],
                .. webhooks.Warnings,
            ],
            Notes = [.. report.Notes, .. NotesOf(listing), .. webhooks.Notes, .. skipped],
        };
    }

    /// <summary>In a pipeline, a misspelt namespace must not pass as safe.</summary>
    private static IReadOnlyList<string> UnreadOf(WorkloadListing listing) => listing is { Sources: [], Unread: [] }
        ? ["no workload was found: check the namespace and the selector"]
        : listing.Unread;

    private static IEnumerable<string> NotesOf(WorkloadListing listing) =>
    [
        .. NameList.Note("These objects may start pods, but have neither a pod nor a template, so they are left out", listing.Opaque),
        .. NameList.Note("These kinds could not be listed, so their objects are left out unless they have pods", listing.UnreadKinds),
    ];

    private static async Task<Dictionary<AgentSet, AgentSetAnswer>> AskAsync(
        CopiesClient client, IEnumerable<(AgentSet AgentSet, ImageQuestion Question)> questions, CancellationToken cancellationToken)
    {
        var answers = new Dictionary<AgentSet, AgentSetAnswer>();
        foreach (var batch in questions.Distinct().GroupBy(entry => entry.AgentSet, entry => entry.Question).Chunk(ConcurrentAgentSets))
        {
            var results = await Task.WhenAll(batch.Select(agentSet => client.AskAsync(agentSet.Key, [.. agentSet], cancellationToken)));
            foreach (var (agentSet, answer) in batch.Zip(results))
            {
                answers[agentSet.Key] = answer;
            }
        }

        return answers;
    }

    private async Task<bool> IsOperatorDownAsync(List<string> notes, CancellationToken cancellationToken)
    {
        var lease = await Allowed.OrNullAsync(installation.ReadLeaseAsync(cancellationToken), "The operator is assumed to run", notes);
        return lease is not null && !new OperatorOverview(deployment: null, lease, pods: null).Leads(DateTimeOffset.UtcNow);
    }

    private async Task<IReadOnlyList<Node>> ReadNodesAsync(CancellationToken cancellationToken) =>
        (await installation.Client.ListAsync(
            ResourceKinds.Of(WorkloadJson.Default.Node),
            new ListOptions(),
            node => node with { Metadata = node.Metadata with { Annotations = null, Unknown = null } },
            cancellationToken)).Items;
}
