using Peili.Kubernetes.Models;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>Groups objects under their top controller. An object that a custom controller manages stands for that controller.</summary>
/// <param name="selected">The objects that the user selected.</param>
/// <param name="all">These, and all objects that they may own.</param>
internal sealed class WorkloadTree(IReadOnlyList<WorkloadObject> selected, IReadOnlyList<WorkloadObject> all)
{
    /// <summary>Ends the search if owners form a cycle.</summary>
    private const int MaxDepth = 6;

    private readonly ILookup<string, WorkloadObject> _children =
        all.Where(item => item.Controller is not null).ToLookup(item => item.Controller!.Uid, StringComparer.Ordinal);

    private readonly PullingPods _pullingPods = new(all);

    /// <summary>Returns the sources of pods, by namespace, kind and name of their workload.</summary>
    public IReadOnlyList<PodSource> ListSources() =>
    [
        .. selected.SelectMany(item => item.IsCustom ? SourcesOfCustom(item) : SourcesOfBuiltIn(item))
            .DistinctBy(source => (source.Namespace, source.Kind, source.Name, KeyOf(source.Origin)))
            .Select(source => source with { PullingPods = _pullingPods })
            .OrderBy(source => source.Namespace, StringComparer.Ordinal)
            .ThenBy(source => source.Kind, StringComparer.Ordinal)
            .ThenBy(source => source.Name, StringComparer.Ordinal),
    ];

    /// <summary>Returns the custom objects without a template or pods, of kinds that can be scaled or own pods elsewhere.</summary>
    public IEnumerable<WorkloadObject> ListOpaque(IEnumerable<(string ApiVersion, string Kind)> scalable)
    {
        var custom = all.Where(item => item.IsCustom).ToList();
        var owners = custom.Where(OwnsPodSpecs).Select(item => (item.ApiVersion!, item.Kind!)).Concat(scalable).ToHashSet();
        return selected.Where(item => item is { IsCustom: true, IsFinished: false, PodSpec: null }
            && owners.Contains((item.ApiVersion!, item.Kind!)) && !OwnsPodSpecs(item));

        bool OwnsPodSpecs(WorkloadObject item) => Descendants(item).Any(child => child.PodSpec is not null);
    }

    /// <summary>The replicas of one owner count once.</summary>
    private static string KeyOf(WorkloadObject origin) => origin.IsPod
        ? $"{origin.PodSpec!.ToImagesKey()} {Placement.OfPod(origin.PodSpec).ToKey()}"
        : $"{origin.Kind}/{origin.Metadata.Name}/{origin.TemplateIndex}";

    private static bool IsLive(WorkloadObject item) => item is { IsFinished: false, PodSpec: not null, Metadata.DeletionTimestamp: null };

    private static OwnerReference ReferenceTo(WorkloadObject item) =>
        new() { ApiVersion = item.ApiVersion!, Kind = item.Kind!, Name = item.Metadata.Name!, Uid = item.Metadata.Uid!, Controller = true };

    private IEnumerable<PodSource> SourcesOfBuiltIn(WorkloadObject item)
    {
        // A static pod never starts elsewhere, and neither does the pod by which the operator makes a drain wait.
        var owner = item.Controller;
        var isBoundToNode = owner is { Kind: "Node", ApiVersion: "v1" } or { Kind: "RegistryMirror", ApiVersion: "peili.dev/v1alpha1" };
        var isManaged = owner is not null && (isBoundToNode || WorkloadKinds.IsBuiltIn(owner.ApiVersion, owner.Kind));
        if (isManaged || !IsLive(item) || IsOldRevision(item))
        {
            return [];
        }

        var source = new PodSource(owner?.Kind ?? item.Kind!, owner?.Name ?? item.Metadata.Name!, item);
        if (item.IsPod)
        {
            return [source];
        }

        // During a rollout, pods of the earlier template are replaced too. Those of a DaemonSet are not.
        var earlier = item switch
        {
            { HasOldPods: true, Kind: not "DaemonSet" } => LivePodsOf(item),
            { Kind: "CronJob" } => _children[item.Metadata.Uid ?? ""]
                .Where(job => job.PodSpec?.ToImagesKey() != item.PodSpec!.ToImagesKey()).SelectMany(LivePodsOf),
            _ => [],
        };
        return earlier.Select(pod => source with { Origin = pod }).Prepend(WithTemplate(source));
    }

    /// <summary>Its own templates count only if it has made no other. Its pods count too: its controller may add containers.</summary>
    private IEnumerable<PodSource> SourcesOfCustom(WorkloadObject item)
    {
        var source = new PodSource(item.Kind!, item.Metadata.Name!, item);
        var descendants = Descendants(item).Where(child => child.PodSpec is not null).ToList();
        var hasOwnTemplate = IsLive(item) && descendants.TrueForAll(child => child.IsPod);
        var managed = _children[item.Metadata.Uid ?? ""].Where(child => !child.IsCustom).SelectMany(SourcesOfBuiltIn);
        if (!hasOwnTemplate)
        {
            return managed;
        }

        // With several templates, nothing tells which of them made a pod.
        IEnumerable<PodSource> own = item.OtherTemplates is [_, ..] others
            ? others.Prepend(item).Select(variant => source with { Origin = variant, PodOwner = ReferenceTo(item) })
            : [WithTemplate(source)];
        return own.Concat(managed);
    }

    /// <summary>A custom controller at zero replicas has only empty revisions, and would scale up the newest.</summary>
    private bool IsOldRevision(WorkloadObject item)
    {
        if (item is not { Kind: "ReplicaSet" or "ReplicationController", IsScaledToZero: true, Controller: { } owner })
        {
            return false;
        }

        var revisions = _children[owner.Uid].Where(other => other.Kind == item.Kind).ToList();
        var newest = revisions.MaxBy(other => (other.Revision, other.Metadata.CreationTimestamp));
        return revisions.Exists(other => !other.IsScaledToZero) || (newest is not null && newest.Metadata.Uid != item.Metadata.Uid);
    }

    private PodSource WithTemplate(PodSource source)
    {
        // A ReplicaSet or Job keeps the template that made its pods. Other templates may be newer than their pods.
        var root = source.Origin;
        var images = root.PodSpec!.ToImagesKey();
        var children = _children[root.Metadata.Uid ?? ""].ToList();
        var current = children.FindAll(child => !child.IsPod && child.PodSpec?.ToImagesKey() == images);
        var pods = current.SelectMany(child => _children[child.Metadata.Uid ?? ""]).Concat(root.HasOldPods ? [] : children);
        return source with
        {
            NewestPod = pods.Where(pod => pod is { IsPod: true, PodSpec: not null }).MaxBy(pod => pod.Metadata.CreationTimestamp),
            PodOwner = ReferenceTo(current.MaxBy(child => child.Metadata.CreationTimestamp) ?? root),
        };
    }

    private IEnumerable<WorkloadObject> LivePodsOf(WorkloadObject item) => Descendants(item).Where(child => child.IsPod && IsLive(child));

    private IEnumerable<WorkloadObject> Descendants(WorkloadObject item, int depth = MaxDepth) => depth == 0 ? []
        : _children[item.Metadata.Uid ?? ""].SelectMany(child => Descendants(child, depth - 1).Prepend(child));
}
