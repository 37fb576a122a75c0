namespace Peili.AgentApi.Reports.Status;

/// <summary>The record of one pull, in <c>/status</c>. Bytes count manifests and blobs.</summary>
/// <param name="Image">The name that containerd resolved.</param>
/// <param name="Started">The time of its first request.</param>
/// <param name="Seconds">The time until its last download ended. Unpacking is not included.</param>
/// <param name="IsRunning">True while one of its blobs is being received.</param>
/// <param name="PeerBytes">Bytes from nodes that held them.</param>
/// <param name="RelayBytes">Bytes from nodes that were still downloading them.</param>
/// <param name="UpstreamBytes">Bytes from the registry.</param>
/// <param name="WaitedSeconds">Time spent waiting for other nodes' downloads from the registry.</param>
/// <param name="LostSeconds">The most that slow or failed nodes had delayed it.</param>
/// <param name="UpstreamReasons">The number of blobs that were left to the registry, by reason.</param>
internal sealed record PullReport(
    string Image,
    DateTimeOffset Started,
    double Seconds,
    bool IsRunning,
    long PeerBytes,
    long RelayBytes,
    long UpstreamBytes,
    double WaitedSeconds,
    double LostSeconds,
    IReadOnlyDictionary<string, int> UpstreamReasons)
{
    /// <summary>Lists the reasons, such as <c>NotInCluster: 3, PeerFailed: 1</c>.</summary>
    public string DescribeReasons() => string.Join(", ", UpstreamReasons.Select(reason => $"{reason.Key}: {reason.Value}"));
}
