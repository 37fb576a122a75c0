using System.Net;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.NodeAgent.Common;

namespace Peili.Kubectl.Workloads;

/// <summary>Lists workloads with the user's rights.</summary>
internal static class WorkloadReader
{
    private static readonly ResourceKind<WorkloadObject>[] s_kinds =
    [
        Kind("apps", "Deployment"), Kind("apps", "StatefulSet"), Kind("apps", "DaemonSet"), Kind("apps", "ReplicaSet"),
        Kind("batch", "CronJob"), Kind("batch", "Job"), Kind("", "ReplicationController"), Kind("", "Pod"),
    ];

    /// <summary>Returns true if an owner is of a kind that is listed.</summary>
    public static bool IsListed(OwnerReference owner) =>
        s_kinds.Any(kind => kind.Kind == owner.Kind && kind.Group == owner.ApiVersion[..Math.Max(owner.ApiVersion.IndexOf('/'), 0)]);

    /// <summary>Returns the workloads, and the API server's refusal for each kind that the user may not list.</summary>
    /// <exception cref="UsageException">The label selector is invalid.</exception>
    public static async Task<(IReadOnlyList<Workload> Workloads, IReadOnlyList<string> Unread)> ReadAsync(
        ApiClient client, ListOptions options, CancellationToken cancellationToken)
    {
        var selected = await Task.WhenAll(s_kinds.Select(kind => ListAsync(client, kind, options, cancellationToken)));

        // A controller's labels need not be those of its pods.
        var owned = options.LabelSelector is null ? selected : await Task.WhenAll(s_kinds
            .Where(kind => kind.Kind is "ReplicaSet" or "Job" or "Pod")
            .Select(kind => ListAsync(client, kind, options with { LabelSelector = null }, cancellationToken)));
        return (
            WorkloadTree.Build([.. selected.SelectMany(list => list.Items)], [.. owned.SelectMany(list => list.Items)]),
            [.. selected.Select(list => list.Refusal).OfType<string>()]);
    }

    private static ResourceKind<WorkloadObject> Kind(string group, string kind) =>
        new(group, "v1", $"{kind.ToLowerInvariant()}s", kind, IsNamespaced: true, WorkloadJson.Default.WorkloadObject);

    private static async Task<(IReadOnlyList<WorkloadObject> Items, string? Refusal)> ListAsync(
        ApiClient client, ResourceKind<WorkloadObject> kind, ListOptions options, CancellationToken cancellationToken)
    {
        try
        {
            var running = kind.Kind == "Pod" ? "status.phase!=Succeeded,status.phase!=Failed" : null;
            var list = await client.ListAsync(kind, options with { FieldSelector = running }, item => Trim(item, kind), cancellationToken);
            return (list.Items, null);
        }
        catch (ApiException exception) when (exception.IsNotFound && kind is { Kind: "CronJob", Version: "v1" })
        {
            // Kubernetes 1.20.
            return await ListAsync(client, kind with { Version = "v1beta1" }, options, cancellationToken);
        }
        catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.Forbidden)
        {
            return ([], exception.Message);
        }
        catch (ApiException exception) when (exception.StatusCode == HttpStatusCode.BadRequest && options.LabelSelector is not null)
        {
            throw new UsageException($"--selector is invalid: {exception.Message}");
        }
    }

    /// <summary>A large cluster has 150,000 pods, and their metadata is most of them.</summary>
    private static WorkloadObject Trim(WorkloadObject item, ResourceKind<WorkloadObject> kind) => new()
    {
        Kind = kind.Kind,
        Metadata = item.Metadata with { Labels = null, Annotations = null, Unknown = null },
        Spec = item.Spec is { } spec ? spec with { Volumes = spec.Volumes?.Where(volume => volume.Image is not null).ToArray() } : null,
        Status = kind.Kind == "Job" ? item.Status : null,
    };
}
