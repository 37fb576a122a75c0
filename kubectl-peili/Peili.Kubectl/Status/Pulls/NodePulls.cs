using Peili.AgentApi.Reports.Status;

namespace Peili.Kubectl.Status.Pulls;

/// <summary>The recent pulls of one node.</summary>
/// <param name="Node">The node's name.</param>
/// <param name="Pulls">Its pulls, the newest first.</param>
/// <param name="Error">The reason why its agent returned none; null if it responded.</param>
internal sealed record NodePulls(string Node, IReadOnlyList<PullReport> Pulls, string? Error)
{
    /// <summary>The pulls that the nodes refused to it for lack of a grant, the newest first.</summary>
    public IReadOnlyList<RefusalReport> Refusals { get; init; } = [];
}
