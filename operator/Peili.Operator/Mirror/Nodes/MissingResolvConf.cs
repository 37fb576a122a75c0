using System.Text.Json;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Moves a node whose agent cannot mount /etc/resolv.conf to a DaemonSet without that mount. Kubernetes has no optional host path.
/// The node need not move back: its agent reads a later file through containerd. Thread-safe.
/// </summary>
internal sealed partial class MissingResolvConf(
    ApiClient client, ClusterCache cache, ClusterWriter writer, OperatorOptions options, TimeProvider time,
    ILogger<MissingResolvConf> logger)
{
    private const string FilePath = "/etc/resolv.conf";

    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxInterval = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private Task<HashSet<string?>>? _failedPods;
    private long _listedAt;

    /// <returns>When to look again; null for when something changes.</returns>
    public async Task<TimeSpan?> SettleAsync(Node node, CancellationToken cancellationToken)
    {
        if (node.LacksResolvConf || cache.AgentPodOn(node.Name) is not { Status.ContainerStatuses: { } containers } pod
            || containers.Any(container => container.State?.Running is not null) || pod.LacksImage)
        {
            return null;
        }

        // Most pods have started by then.
        var age = time.GetUtcNow() - pod.Metadata.CreationTimestamp.GetValueOrDefault();
        if (age < s_minInterval)
        {
            return s_minInterval;
        }

        // kubelet reports a failed mount only in events. If the file goes after that check, containerd fails.
        if (containers.Any(CannotBeCreated) || (await GetFailedPodsAsync(cancellationToken)).Contains(pod.Metadata.Uid))
        {
            await NodeLabels.SetAsync(writer, node, node.Mirror, node.Flavor + Node.NoResolvConfSuffix, cancellationToken);
            LogMoved(node.Name);
            return null;
        }

        return age < s_maxInterval ? age : s_maxInterval;
    }

    private static bool CannotBeCreated(ContainerStatus container) =>
        container.State?.Waiting is { Reason: "CreateContainerError", Message: { } message }
        && message.Contains($"\"{FilePath}\"", StringComparison.Ordinal);

    /// <summary>All nodes share one request.</summary>
    private Task<HashSet<string?>> GetFailedPodsAsync(CancellationToken cancellationToken)
    {
        lock (_lock)
        {
            if (_failedPods is null || time.GetElapsedTime(_listedAt) >= s_minInterval)
            {
                _listedAt = time.GetTimestamp();
                _failedPods = ListFailedPodsAsync(cancellationToken);
            }

            return _failedPods;
        }
    }

    private async Task<HashSet<string?>> ListFailedPodsAsync(CancellationToken cancellationToken)
    {
        var query = new ListOptions { Namespace = options.Namespace, FieldSelector = "involvedObject.kind=Pod,reason=FailedMount" };
        var events = await client.ListAsync(Kinds.CoreEvent, query, cancellationToken);
        var uids = new HashSet<string?>(StringComparer.Ordinal);
        foreach (var fields in events.Items.Select(item => item.Unknown!))
        {
            var namesFile = fields.TryGetValue("message", out var message) && message.ValueKind == JsonValueKind.String
                && message.GetString()!.Contains(FilePath, StringComparison.Ordinal);
            if (namesFile && fields["involvedObject"].TryGetProperty("uid", out var uid))
            {
                uids.Add(uid.GetString());
            }
        }

        return uids;
    }

    [LoggerMessage(EventId = 409, Level = LogLevel.Information, Message = "Node {Node} has no /etc/resolv.conf. Its agent runs without it")]
    private partial void LogMoved(string node);
}
