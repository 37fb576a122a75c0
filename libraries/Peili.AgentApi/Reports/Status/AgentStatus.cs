namespace Peili.AgentApi.Reports.Status;

/// <summary>What an agent says of itself at <c>/status</c>.</summary>
/// <param name="Version">Of the program.</param>
/// <param name="NodeName">Its node.</param>
/// <param name="NotReady">Why it is not ready; null when it is.</param>
/// <param name="Containerd">The node's containerd.</param>
/// <param name="Overlay">The cluster.</param>
/// <param name="Transfers">Totals.</param>
/// <param name="Relay">Its part in cold starts.</param>
/// <param name="Active">Transfers going on.</param>
/// <param name="Started">When the agent was started.</param>
/// <param name="LastMirrored">When the last transfer between this node and another ended; null for never.</param>
/// <param name="Upstreams">Upstream registries that the agent has tested.</param>
/// <param name="Pulls">The recent pulls, the newest first.</param>
/// <param name="Problems">Findings and failing jobs that need a person.</param>
internal sealed record AgentStatus(
    string Version,
    string NodeName,
    string? NotReady,
    ContainerdStatus Containerd,
    OverlayStatus Overlay,
    TransferTotals Transfers,
    RelayStatus Relay,
    IReadOnlyList<TransferStatus> Active,
    DateTimeOffset Started,
    DateTimeOffset? LastMirrored,
    IReadOnlyList<UpstreamReport> Upstreams,
    IReadOnlyList<PullReport> Pulls,
    IReadOnlyList<ProblemReport> Problems)
{
    /// <summary>The refusals of the last hour, the newest first.</summary>
    public IReadOnlyList<RefusalReport> Refusals { get; init => field = value ?? []; } = [];
}
