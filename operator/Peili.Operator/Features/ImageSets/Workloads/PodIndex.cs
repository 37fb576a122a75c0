using System.Security.Cryptography;
using System.Text;
using Peili.Crds;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Features.ImageSets.Workloads;

/// <summary>
/// The images of each workload's pods. A cluster can have 150,000 pods, so those that are alike share one record, and a pod itself costs
/// one dictionary entry. Thread-safe.
/// </summary>
internal sealed class PodIndex
{
    private readonly Lock _lock = new();
    private readonly Dictionary<long, Group> _pods = [];
    private readonly Dictionary<(WorkloadKind Kind, NamespacedName Key), Group[]> _groups = [];

    /// <summary>Adds or updates a pod. Returns true if the images of its workload may have changed.</summary>
    public bool Set(WorkloadPod pod, DateTimeOffset now)
    {
        if (pod.FindWorkload() is not { } workload)
        {
            return Remove(pod);
        }

        var images = pod.ListImages();
        var id = IdOf(pod);
        lock (_lock)
        {
            var groups = _groups.GetValueOrDefault(workload, []);
            var known = Array.Find(groups, group => group.Images.AsSpan().SequenceEqual(images));
            var joined = known ?? new Group(workload, images, now);
            if (known is null)
            {
                _groups[workload] = [.. groups, joined];
            }

            joined.Pods++;
            var hasEmptiedGroup = Leave(id);
            _pods[id] = joined;
            return known is null || hasEmptiedGroup;
        }
    }

    /// <summary>Removes a pod. Returns true if the images of its workload may have changed.</summary>
    public bool Remove(WorkloadPod pod)
    {
        lock (_lock)
        {
            return Leave(IdOf(pod));
        }
    }

    /// <summary>Returns the images of a workload's pods, some of them more than once. Empty if it has no pod.</summary>
    public IReadOnlyList<PodImage> ImagesOf(WorkloadKind kind, NamespacedName key)
    {
        lock (_lock)
        {
            return [.. _groups.GetValueOrDefault((kind, key), []).SelectMany(group =>
                group.Images.Select(image => new PodImage(image.Reference, image.HasRun ? group.Since : null)))];
        }
    }

    private static long IdOf(WorkloadPod pod) => BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(pod.Metadata.Uid ?? "")));

    private bool Leave(long id)
    {
        if (!_pods.Remove(id, out var group) || --group.Pods > 0)
        {
            return false;
        }

        _groups[group.Workload] = Array.FindAll(_groups[group.Workload], other => other != group);
        if (_groups[group.Workload].Length == 0)
        {
            _groups.Remove(group.Workload);
        }

        return true;
    }

    private sealed class Group((WorkloadKind, NamespacedName) workload, (string Reference, bool HasRun)[] images, DateTimeOffset since)
    {
        public (WorkloadKind, NamespacedName) Workload => workload;

        public (string Reference, bool HasRun)[] Images => images;

        public DateTimeOffset Since => since;

        public int Pods { get; set; }
    }
}
