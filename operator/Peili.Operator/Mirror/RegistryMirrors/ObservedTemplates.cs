using System.Collections.Concurrent;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Keeps the status of a DaemonSet valid across a change of <c>maxUnavailable</c>, which raises its generation and replaces no pod.
/// Otherwise each node that goes down would make the RegistryMirror not ready for a moment.
/// </summary>
internal sealed class ObservedTemplates
{
    private readonly ConcurrentDictionary<NamespacedName, (string? Uid, string Template)> _observed = new();

    /// <summary>Returns the DaemonSet, marked as observed if its status describes its current pod template.</summary>
    public DaemonSet Track(DaemonSet set)
    {
        if (set.Status is not { } status || set.TemplateGeneration is not { } template)
        {
            return set;
        }

        var current = (set.Metadata.Uid, template);
        if (set.IsObserved)
        {
            _observed[set.Key] = current;
            return set;
        }

        var isKnown = _observed.GetValueOrDefault(set.Key) == current;
        return isKnown ? set with { Status = status with { ObservedGeneration = set.Metadata.Generation } } : set;
    }
}
