using Peili.AgentApi;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>Sends each agent its list of loaded images, until its status shows that list.</summary>
internal sealed class LoadRequests(AgentReports reports, AgentAddresses addresses, AgentClient agents, TimeProvider time)
{
    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(10);

    private readonly ListSender<AgentList> _sender =
        new(reports, addresses.Of, (agent, list, token) => agents.LoadAsync(agent, list.ToRequest(), token), s_retryInterval, time);

    /// <summary>The time after which to send again; null if all agents that respond have their lists.</summary>
    public TimeSpan? RepeatAfter { get; private set; }

    /// <summary>Returns the error of the last call to a node; null if it succeeded.</summary>
    public string? ErrorOf(string node) => _sender.FailureOf(node)?.Message;

    public async Task SendAsync(LoadPlan plan, IReadOnlyList<LoadNode> nodes, CancellationToken cancellationToken)
    {
        var lists = new Dictionary<string, NodeList<AgentList>>(StringComparer.Ordinal);
        foreach (var node in nodes.Where(node => node.IsReachable))
        {
            var list = plan.ListFor(node);
            lists[node.Name] = new(node.Node, list, list.Version, node.Status.Version);
        }

        _sender.Retain(lists.ContainsKey);
        RepeatAfter = await _sender.SendAsync([.. lists.Values], cancellationToken);
    }
}
