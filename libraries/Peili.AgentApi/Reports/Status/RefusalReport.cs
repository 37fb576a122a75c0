namespace Peili.AgentApi.Reports.Status;

/// <summary>Pulls of an image that the nodes hold, but refused in an outage for lack of a grant, in <c>/status</c>.</summary>
/// <param name="Image">The name that the pulls asked for.</param>
/// <param name="HasCredentials">True if the pulls had credentials.</param>
/// <param name="Time">The time of the last of them.</param>
internal sealed record RefusalReport(string Image, bool HasCredentials, DateTimeOffset Time);
