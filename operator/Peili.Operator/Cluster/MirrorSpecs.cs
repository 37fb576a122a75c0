using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Watching;

namespace Peili.Operator.Cluster;

/// <summary>Filters the changes of RegistryMirrors. Their statuses change often, and must not enqueue thousands of nodes.</summary>
internal static class MirrorSpecs
{
    /// <summary>Calls the handler when a RegistryMirror is created, deleted, paused or resumed, or its spec changes.</summary>
    public static void SubscribeToSpecs(this Informer<RegistryMirror> mirrors, Action changed)
    {
        // The informer calls its handlers under a lock.
        var seen = new Dictionary<NamespacedName, SpecVersion>();
        mirrors.Subscribe(key =>
        {
            var version = VersionOf(mirrors.Items.GetValueOrDefault(key));
            seen.Remove(key, out var before);
            if (version is not null)
            {
                seen[key] = version;
            }

            if (version != before)
            {
                changed();
            }
        });
    }

    private static SpecVersion? VersionOf(RegistryMirror? mirror) => mirror is { Metadata: var metadata }
        ? new SpecVersion(metadata.Uid, metadata.Generation, metadata.DeletionTimestamp is not null, MirrorState.IsPaused(mirror))
        : null;

    private sealed record SpecVersion(string? Uid, long? Generation, bool IsDeleted, bool IsPaused);
}
