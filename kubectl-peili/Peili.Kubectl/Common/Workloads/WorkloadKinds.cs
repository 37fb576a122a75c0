using System.Collections.Concurrent;
using Peili.Crds;
using Peili.Kubernetes.Rest;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>The kinds whose objects may own pods.</summary>
internal static class WorkloadKinds
{
    private const int ConcurrentRequests = 8;

    public static ResourceKind<WorkloadObject> Pod { get; } = Of("", "Pod");

    /// <summary>Those of Kubernetes itself.</summary>
    public static IReadOnlyList<ResourceKind<WorkloadObject>> BuiltIn { get; } =
    [
        Of("apps", "Deployment"), Of("apps", "StatefulSet"), Of("apps", "DaemonSet"), Of("apps", "ReplicaSet"),
        Of("batch", "CronJob"), Of("batch", "Job"), Of("", "ReplicationController"), Pod,
    ];

    /// <summary>Those that can have no pod now, and start one later.</summary>
    public static IReadOnlyList<ResourceKind<WorkloadObject>> LongLived { get; } =
        [Of("apps", "Deployment"), Of("apps", "StatefulSet"), Of("apps", "DaemonSet"), Of("batch", "CronJob")];

    /// <summary>Further kinds that name images: the old revisions of StatefulSets and DaemonSets, and ImageSets.</summary>
    public static IReadOnlyList<ResourceKind<WorkloadObject>> Referring { get; } =
    [
        Of("apps", "ControllerRevision"),
        new(CrdKinds.Group, CrdKinds.Version, "imagesets", nameof(ImageSet), IsNamespaced: false, WorkloadJson.Default.WorkloadObject),
    ];

    public static bool IsBuiltIn(string apiVersion, string kind) =>
        BuiltIn.Any(known => known.Kind == kind && known.Group == apiVersion[..Math.Max(apiVersion.IndexOf('/'), 0)]);

    /// <summary>Returns the name by which kubectl and roles refer to a kind, such as <c>cronjobs.batch</c>.</summary>
    public static string NameOf(ResourceKind<WorkloadObject> kind) => $"{kind.Plural}.{kind.Group}".TrimEnd('.');

    /// <summary>Returns true if such a name is that of a workload of Kubernetes itself, or of its revisions.</summary>
    public static bool IsOfKubernetes(string name) =>
        BuiltIn.Concat(Referring).Any(kind => kind.Group != CrdKinds.Group && NameOf(kind) == name);

    /// <summary>Returns the custom kinds in namespaces, and the groups whose servers do not respond.</summary>
    public static async Task<(IReadOnlyList<ApiResource> Kinds, IReadOnlyList<string> Failed)> DiscoverAsync(
        ApiClient client, CancellationToken cancellationToken)
    {
        var groups = (await client.ListGroupsAsync(cancellationToken)).Where(entry => IsCustomGroup(entry.Group))
            .GroupBy(entry => entry.Group, entry => entry.Version, StringComparer.Ordinal);
        var kinds = new ConcurrentQueue<ApiResource>();
        var failed = new ConcurrentQueue<string>();
        var parallel = new ParallelOptions { MaxDegreeOfParallelism = ConcurrentRequests, CancellationToken = cancellationToken };
        await Parallel.ForEachAsync(groups, parallel, async (group, token) =>
        {
            try
            {
                foreach (var version in group)
                {
                    var resources = await client.ListResourcesAsync(group.Key, version, token);
                    resources.Where(resource => resource is { IsListable: true, Kind.IsNamespaced: true }).ToList().ForEach(kinds.Enqueue);
                }
            }
            catch (ApiException)
            {
                failed.Enqueue(group.Key);
            }
        });
        return ([.. kinds.DistinctBy(resource => (resource.Kind.Group, resource.Kind.Plural))], [.. failed]);
    }

    public static ResourceKind<WorkloadObject> Of(ApiResource resource) => new(
        resource.Kind.Group, resource.Kind.Version, resource.Kind.Plural, resource.Kind.Kind, IsNamespaced: true,
        WorkloadJson.Default.WorkloadObject);

    private static ResourceKind<WorkloadObject> Of(string group, string kind) =>
        new(group, "v1", $"{kind.ToLowerInvariant()}s", kind, IsNamespaced: true, WorkloadJson.Default.WorkloadObject);

    private static bool IsCustomGroup(string group) =>
        group.Contains('.') && !group.EndsWith(".k8s.io", StringComparison.Ordinal) && group != CrdKinds.Group;
}
