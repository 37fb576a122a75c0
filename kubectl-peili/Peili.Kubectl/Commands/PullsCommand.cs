using System.CommandLine;
using System.Text.Json;
using Peili.AgentApi.Arguments;
using Peili.AgentApi.Reports.Status;
using Peili.Kubectl.Common.Agents;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Pulls;
using Peili.Terminal;

namespace Peili.Kubectl.Commands;

/// <summary><c>kubectl peili pulls</c>: the recent pulls of nodes, with their durations and sources.</summary>
internal static class PullsCommand
{
    /// <summary>Each agent needs a kubectl process of its own.</summary>
    private const int MaxAgents = 20;
    private const int ConcurrentAgents = 4;

    private static readonly Option<string?> s_node = new("--node") { Description = "Only pulls of this node.", HelpName = "NAME" };

    private static readonly Option<string?> s_pod = new("--pod")
    {
        Description = "Only pulls of this pod's images on its node. The namespace is that of --namespace, else default, "
            + "else that of the context.",
        HelpName = "[NAMESPACE/]NAME",
    };

    static PullsCommand() =>
        s_node.CompletionSources.Add(Completion.Names((installation, cancellation) => installation.ReadNodesAsync(cancellation)));

    public static Command Create()
    {
        var command = new HelpfulCommand(
            "pulls",
            "List recent pulls, and where their bytes came from. "
            + "Shows their duration, their bytes by source, and the reasons for downloads from upstream. "
            + "Also lists the pulls that the nodes refused in an outage. "
            + $"Queries up to {MaxAgents} agents through kubectl port-forward. Exit status 3 if one of them does not respond.",
            """
            kubectl peili pulls --node node-7
            kubectl peili pulls --pod shop/web-5f7d8
            """)
        {
            s_node, s_pod,
        };
        AnswerOptions.AddTo(command);
        command.SetAction((parsed, cancellation) =>
            Answers.ShowAsync(parsed, (progress, token) => AskAsync(parsed, progress, token), cancellation));
        return command;
    }

    private static async Task<Answer> AskAsync(ParseResult parsed, Progress progress, CancellationToken cancellationToken)
    {
        var (node, podName) = (parsed.GetValue(s_node), parsed.GetValue(s_pod));
        if (node is not null && podName is not null)
        {
            throw new UsageException("--node and --pod cannot be used together");
        }

        using var installation = podName is null
            ? await ClusterOptions.DiscoverAsync(parsed, cancellationToken)
            : ClusterOptions.Connect(parsed);
        var pod = podName is null ? null : await FindPodAsync(installation, podName, ClusterOptions.NamespaceOf(parsed), cancellationToken);
        var agents = await FindAgentsAsync(installation, pod?.Node ?? node, cancellationToken);
        var nodes = new List<NodePulls>();
        foreach (var batch in agents.Take(MaxAgents).Chunk(ConcurrentAgents))
        {
            progress.Say($"querying the agent of node {batch[0].Node}");
            nodes.AddRange(await Task.WhenAll(batch.Select(agent => QueryAsync(installation, agent, pod, cancellationToken))));
        }

        var list = new PullList(nodes, agents.Count - nodes.Count, pod?.Key.ToString(), pod?.Namesake?.ToString());
        return new Answer(
            JsonSerializer.SerializeToUtf8Bytes(list, PullsJson.Default.PullList),
            report => PullsTable.Write(report, list, DateTimeOffset.UtcNow),
            nodes.TrueForAll(answer => answer.Error is null) ? ExitStatus.Success : ExitStatus.CouldNotTell);
    }

    /// <summary>Reads the pod of <c>--pod</c>, and looks up the installation's namespace.</summary>
    private static async Task<PodImages> FindPodAsync(
        Installation installation, string name, string? namedNamespace, CancellationToken cancellationToken)
    {
        var isPodNamespace = namedNamespace is not null && !await HasAgentsAsync(installation, cancellationToken);
        if (namedNamespace is null || isPodNamespace)
        {
            await installation.DiscoverNamespaceAsync(cancellationToken);
        }

        string[] namespaces = isPodNamespace ? [namedNamespace!] : ["default", namedNamespace ?? installation.ContextNamespace];
        return await PodImages.ReadAsync(installation, name, namespaces, cancellationToken);
    }

    /// <summary>With <c>--pod</c>, <c>--namespace</c> names the installation only if agents run there.</summary>
    private static async Task<bool> HasAgentsAsync(Installation installation, CancellationToken cancellationToken) =>
        await Allowed.OrNullAsync(installation.ReadAgentPodsAsync(cancellationToken), "pods", []) is [_, ..];

    private static async Task<List<Agent>> FindAgentsAsync(Installation installation, string? node, CancellationToken cancellationToken)
    {
        var all = await AgentDirectory.ReadAsync(installation, cancellationToken);
        List<Agent> agents =
            [.. all.Where(agent => node is null || agent.Node == node).OrderBy(agent => agent.Node, StringComparer.Ordinal)];
        return agents.Count > 0 ? agents : throw new AgentException(
            $"{(node is null ? "there is" : $"node {node} has")} no agent pod in namespace {installation.Namespace}: "
            + "run kubectl peili status for the reason");
    }

    private static async Task<NodePulls> QueryAsync(
        Installation installation, Agent agent, PodImages? pod, CancellationToken cancellationToken)
    {
        try
        {
            await using var connection = await AgentConnection.OpenAsync(installation, agent, cancellationToken);
            var (_, status) = await connection.GetAsync("/status", AgentStatusJson.Default.AgentStatus, cancellationToken);
            IReadOnlyList<PullReport> pulls = [.. status.Pulls.Where(pull => pod?.Contains(pull.Image) != false)];
            IReadOnlyList<RefusalReport> refusals = [.. status.Refusals.Where(refusal => pod?.Contains(refusal.Image) != false)];
            return new NodePulls(agent.Node, pulls, null) { Refusals = refusals };
        }
        catch (AgentException exception)
        {
            return new NodePulls(agent.Node, [], exception.Message);
        }
    }
}
