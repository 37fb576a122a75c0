using Peili.Crds;
using Peili.Kubectl.Common.Api;
using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Status.Nodes;

/// <summary>
/// NodeMirrorStatuses outlive the operator and its namespace. Without a leader, their last state is not presented as current.
/// </summary>
internal static class OutdatedStatuses
{
    /// <summary>
    /// Returns the statuses, with Ready set to Unknown if no operator leads. A user who may not read the Lease or the
    /// RegistryMirrors, which are then null, gets them as they are.
    /// </summary>
    public static async Task<IReadOnlyList<NodeMirrorStatus>> MarkAsync(
        Installation installation, IReadOnlyList<RegistryMirror>? mirrors, IReadOnlyList<NodeMirrorStatus> nodes, DateTimeOffset now,
        CancellationToken cancellationToken)
    {
        // The operator reports its namespace, so this needs no --namespace.
        var unread = new List<string>();
        var inNamespace = Installation.ReportedNamespaces(mirrors ?? []).FirstOrDefault() ?? installation.Namespace;
        var key = new NamespacedName(inNamespace, Installation.OperatorName);
        var lease = await Allowed.OrNullAsync(
            installation.Client.GetAsync(Lease.ResourceKind, key, cancellationToken), "the Lease", unread);
        if (mirrors is null || unread.Count > 0 || new OperatorOverview(null, lease, null).Leads(now))
        {
            return nodes;
        }

        var unknown = new Condition
        {
            Type = "Ready",
            Status = "Unknown",
            Reason = "NoOperator",
            Message = $"No operator leads in namespace {inNamespace}, so this status is outdated. Run kubectl peili status.",
        };
        var since = lease?.Spec.RenewTime ?? now;
        return [.. nodes.Select(node => node.Status is { } status
            ? node with { Status = status with { Conditions = unknown.In(status.Conditions, since) } }
            : node)];
    }
}
