using System.Collections.Concurrent;
using Google.Protobuf.Collections;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>
/// Keeps the agent of a node that leaves all pools, until a remaining node has its last copies of loaded images. It also waits while no
/// node remains, because a selector may be mistyped, or its nodes may be about to join.
/// </summary>
/// <remarks>The node's NodeMirrorStatus is not updated during the wait.</remarks>
internal sealed class LastCopyGate(
    ClusterCache cache, AgentReports reports, AgentPoller poller, PoolExits exits, EventRecorder events, TimeProvider time) : IReleaseGate
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    /// <summary>The LoadedImages are never listed if their definition is missing.</summary>
    private static readonly TimeSpan s_listingTime = TimeSpan.FromMinutes(1);

    private readonly DateTimeOffset _createdAt = time.GetUtcNow();
    private readonly ConcurrentDictionary<string, DateTimeOffset> _waitingSince = new(StringComparer.Ordinal);

    public TimeSpan? WaitFor(Node node)
    {
        var timeout = FindTimeout(node);
        if (timeout == TimeSpan.Zero)
        {
            return null;
        }

        var now = time.GetUtcNow();
        if (!cache.LoadedImages.HasSynced)
        {
            return now - _createdAt < s_listingTime ? s_interval : null;
        }

        if (cache.LoadedImages.Items.Count > 0 && !poller.AskedAll.IsCompleted)
        {
            return s_interval;
        }

        if (FindLastCopy(node) is not { } image)
        {
            return null;
        }

        if (_waitingSince.TryAdd(node.Name, now))
        {
            var message = $"The node has the last copy of {image}. It leaves its pool when another node has one, "
                + $"or after {FindMirror(node)!.Spec.LoadedImages.DrainTimeout}.";
            events.Record(Kinds.Node, node, isWarning: false, EventReasons.DrainWaits, "Release", message);
        }

        if (now - _waitingSince[node.Name] < timeout)
        {
            return s_interval;
        }

        var warning = $"The node leaves its pool, although it has the last copy of {image}. Select it again, or load the image again.";
        events.Record(Kinds.Node, node, isWarning: true, EventReasons.DrainTimedOut, "Release", warning);
        return null;
    }

    public void Forget(string node) => _waitingSince.TryRemove(node, out _);

    /// <summary>Returns zero if the node serves no copy, or if no RegistryMirror is left that could have one made.</summary>
    /// <remarks>The start of a wait is kept only in memory, so the timeout begins again when the operator restarts.</remarks>
    private TimeSpan FindTimeout(Node node)
    {
        var hasSuccessor = cache.Mirrors.Items.Values
            .Any(mirror => mirror is { Spec.Mode: MirrorMode.Mirror, Metadata.DeletionTimestamp: null });
        return hasSuccessor && !node.IsUnreachable && FindMirror(node) is { Spec.Mode: MirrorMode.Mirror } own
            ? own.Spec.LoadedImages.ParseDrainTimeout()
            : TimeSpan.Zero;
    }

    private RegistryMirror? FindMirror(Node node) => cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror!));

    /// <summary>Returns the name of an image that the node has, and no remaining one; null if there is none.</summary>
    private string? FindLastCopy(Node node)
    {
        // An agent that has restarted reports Copying until it has verified its copy.
        var copies = CopiesOf(node.Name).Where(copy => copy.State is CopyState.Held or CopyState.Copying);
        var digests = copies.Select(copy => copy.Digest).ToHashSet(StringComparer.Ordinal);
        var images = cache.LoadedImages.Items.Values.Where(image => digests.Contains(image.Spec.Content?.Digest ?? ""));
        return images.FirstOrDefault(image => DrainPlan.GetsCopies(image) && !HasRemainingHolder(image))?.Spec.Image;
    }

    /// <summary>The status names the holders, and may be outdated. So their agents' reports have to confirm it.</summary>
    private bool HasRemainingHolder(LoadedImage image) => (image.Status?.Nodes ?? []).Any(name =>
        cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, name)) is { IsLeaving: false } holder
        && !exits.Includes(holder)
        && reports.Of(name) is { IsReachable: true }
        && CopiesOf(name).Any(copy => copy.Digest == image.Spec.Content!.Digest && copy.State == CopyState.Held));

    private RepeatedField<LoadedCopy> CopiesOf(string node) => reports.Of(node)?.Reply?.Loading?.Copies ?? [];
}
