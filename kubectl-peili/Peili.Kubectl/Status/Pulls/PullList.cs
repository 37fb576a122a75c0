namespace Peili.Kubectl.Status.Pulls;

/// <summary>The result of <c>kubectl peili pulls</c>.</summary>
/// <param name="Nodes">The nodes that were queried.</param>
/// <param name="OmittedNodes">The number of further nodes, which were not queried.</param>
/// <param name="Pod">The pod whose pulls these are, as NAMESPACE/NAME; null for all pulls.</param>
/// <param name="Namesake">Another pod that <c>--pod</c> could have meant, as NAMESPACE/NAME; null if there is none.</param>
internal sealed record PullList(IReadOnlyList<NodePulls> Nodes, int OmittedNodes, string? Pod = null, string? Namesake = null);
