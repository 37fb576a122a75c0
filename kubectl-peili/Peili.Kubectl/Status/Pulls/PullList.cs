namespace Peili.Kubectl.Status.Pulls;

/// <summary>The result of <c>kubectl peili pulls</c>.</summary>
/// <param name="Nodes">The nodes that were queried.</param>
/// <param name="OmittedNodes">The number of further nodes, which were not queried.</param>
internal sealed record PullList(IReadOnlyList<NodePulls> Nodes, int OmittedNodes);
