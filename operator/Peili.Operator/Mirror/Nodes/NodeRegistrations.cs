using System.Collections.Concurrent;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Remembers which nodes registered without the startup taint. A Node does not show that later, so only the registrations that this
/// leader has seen count.
/// </summary>
internal sealed class NodeRegistrations(ClusterCache cache, NodeAssignments assignments, OperatorOptions options)
{
    /// <summary>By node: those that still exist, and whose pods could go past the mirror.</summary>
    private readonly ConcurrentDictionary<string, Registration> _untainted = new(StringComparer.Ordinal);

    /// <summary>By RegistryMirror: the newest other registration. It outlasts its node, because it shows that the pool is set up.</summary>
    private readonly ConcurrentDictionary<string, Registration> _newestOther = new(StringComparer.Ordinal);

    /// <summary>The UIDs of new nodes that had the startup taint while they awaited their labels. It may go before those come.</summary>
    private readonly Dictionary<string, string?> _taintedEarly = new(StringComparer.Ordinal);

    private long _sequence;

    /// <summary>Follows the nodes that register from now on.</summary>
    public void Subscribe()
    {
        // The informer calls its handlers under a lock.
        var uids = cache.Nodes.Items.Values.ToDictionary(node => node.Name, node => node.Metadata.Uid, StringComparer.Ordinal);
        cache.Nodes.Subscribe(key =>
        {
            var node = cache.Nodes.Items.GetValueOrDefault(key);
            if (node is not null && uids.GetValueOrDefault(key.Name) == node.Metadata.Uid)
            {
                return;
            }

            uids.Remove(key.Name);
            _untainted.TryRemove(key.Name, out _);
            var wasTainted = _taintedEarly.Remove(key.Name, out var uid) && uid == node?.Metadata.Uid;
            if (node is null)
            {
                return;
            }

            // Its pool is not known before it has its labels, and Karpenter sets the NodePool's taints only then.
            var isTainted = wasTainted || node.Taints.Any(HoldsPods);
            if (!node.AwaitsLabels)
            {
                uids[key.Name] = node.Metadata.Uid;
                Record(node, isTainted);
            }
            else if (isTainted)
            {
                _taintedEarly[key.Name] = node.Metadata.Uid;
            }
        });
    }

    /// <summary>Returns the name of a RegistryMirror's newest node if its pods could go past the mirror; otherwise null.</summary>
    public string? FindUntainted(RegistryMirror mirror)
    {
        if (mirror.Spec is not { Mode: MirrorMode.Mirror, StartupTaint: StartupTaintMode.Remove })
        {
            return null;
        }

        var newest = _untainted.Values
            .Where(registration => registration.MirrorUid == mirror.Metadata.Uid && cache.MirrorOf(registration.Node) == mirror.Key.Name)
            .MaxBy(registration => registration.Order);
        return newest?.IsAfter(_newestOther.GetValueOrDefault(mirror.Key.Name)) == true ? newest.Node : null;
    }

    private void Record(Node node, bool isTainted)
    {
        if (assignments.Of(node) is not { HasAgent: true, Mirror: { } name }
            || cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, name)) is not { } mirror)
        {
            return;
        }

        _sequence++;
        var registration = new Registration(node.Name, mirror.Metadata.Uid, (node.Metadata.CreationTimestamp, _sequence));

        // A RegistryMirror without a status was created together with the node.
        var isMirroring = mirror is { Spec.Mode: MirrorMode.Mirror, Status.Conditions.Count: > 0 };
        if (isMirroring && !isTainted)
        {
            _untainted[node.Name] = registration;
        }
        else if (registration.IsAfter(_newestOther.GetValueOrDefault(name)))
        {
            _newestOther[name] = registration;
        }
    }

    private bool HoldsPods(Taint taint) => Node.IsStartupTaint(taint, options.StartupTaint) && taint.Effect != "PreferNoSchedule";

    /// <summary>The order has two parts: creation times are in whole seconds, and a broken watch reports nodes in any order.</summary>
    private sealed record Registration(string Node, string? MirrorUid, (DateTimeOffset? CreatedAt, long Sequence) Order)
    {
        public bool IsAfter(Registration? other) => other is null || Order.CompareTo(other.Order) > 0;
    }
}
