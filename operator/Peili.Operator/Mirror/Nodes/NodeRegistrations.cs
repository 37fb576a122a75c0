using System.Collections.Concurrent;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Remembers whether the newest node of each RegistryMirror registered with the startup taint. A Node does not show that later, so only
/// the registrations that this leader has seen count.
/// </summary>
internal sealed class NodeRegistrations(ClusterCache cache, NodeAssignments assignments, OperatorOptions options)
{
    /// <summary>The newest node of each RegistryMirror, as it registered.</summary>
    private readonly ConcurrentDictionary<string, Registration> _newest = new(StringComparer.Ordinal);

    /// <summary>Follows the nodes that register from now on.</summary>
    public void Subscribe()
    {
        // The informer calls its handlers under a lock.
        var uids = cache.Nodes.Items.Values.ToDictionary(node => node.Name, node => node.Metadata.Uid, StringComparer.Ordinal);
        cache.Nodes.Subscribe(key =>
        {
            if (cache.Nodes.Items.GetValueOrDefault(key) is not { } node)
            {
                uids.Remove(key.Name);
            }
            else if (uids.GetValueOrDefault(node.Name) != node.Metadata.Uid)
            {
                uids[node.Name] = node.Metadata.Uid;
                Record(node);
            }
        });
    }

    /// <summary>Returns the name of a RegistryMirror's newest node if its pods could go past the mirror; otherwise null.</summary>
    public string? FindUntainted(RegistryMirror mirror)
    {
        if (mirror.Spec is not { Mode: MirrorMode.Mirror, StartupTaint: StartupTaintMode.Remove }
            || _newest.GetValueOrDefault(mirror.Key.Name) is not { CouldBypass: true } newest || newest.MirrorUid != mirror.Metadata.Uid)
        {
            return null;
        }

        var node = cache.Nodes.Items.GetValueOrDefault(newest.Node.Key);
        var isStillMirrored = node?.Mirror == mirror.Key.Name && node.Metadata.Uid == newest.Node.Metadata.Uid;
        return isStillMirrored ? newest.Node.Name : null;
    }

    private void Record(Node node)
    {
        if (assignments.Of(node) is not { HasAgent: true, Mirror: { } name }
            || cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, name)) is not { } mirror)
        {
            return;
        }

        // After a broken watch, the informer reports new nodes in any order.
        if (_newest.GetValueOrDefault(name)?.Node.Metadata.CreationTimestamp > node.Metadata.CreationTimestamp)
        {
            return;
        }

        // A RegistryMirror without a status was created together with the node.
        var isMirroring = mirror is { Spec.Mode: MirrorMode.Mirror, Status.Conditions.Count: > 0 };
        var couldBypass = isMirroring && !node.HasStartupTaint(options.StartupTaint);
        _newest[name] = new Registration(node, mirror.Metadata.Uid, couldBypass);
    }

    private sealed record Registration(Node Node, string? MirrorUid, bool CouldBypass);
}
