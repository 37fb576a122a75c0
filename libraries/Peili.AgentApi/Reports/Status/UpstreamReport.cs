namespace Peili.AgentApi.Reports.Status;

/// <summary>An upstream registry as this node sees it.</summary>
/// <param name="Registry">The registry, as in image names.</param>
/// <param name="IsUp">False during an outage.</param>
/// <param name="Since">Time of the last change of <paramref name="IsUp"/>.</param>
/// <param name="Reason">Cause of the outage in CamelCase; empty if it is up.</param>
/// <param name="Message">Error of the failed request; empty if it is up.</param>
internal sealed record UpstreamReport(string Registry, bool IsUp, DateTimeOffset Since, string Reason, string Message);
