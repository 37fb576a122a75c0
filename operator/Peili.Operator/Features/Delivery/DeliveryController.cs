using System.Collections.Concurrent;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Delivery;
using Peili.Kubernetes.Controllers;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Rest;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Mirror.RegistryMirrors;

namespace Peili.Operator.Features.Delivery;

/// <summary>Brings the agent's image to nodes that cannot pull it. Events of the Node report each attempt.</summary>
internal sealed class DeliveryController(
    ClusterCache cache,
    ClusterWriter writer,
    AgentAddresses agents,
    ImageCopier copier,
    AgentPodWaker waker,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time) : IEntityController<Node>, IAgentImageSource
{
    /// <summary>If a pod still lacks its image after more copies than these, copying does not help.</summary>
    private const int MaxExpectedCopies = 2;

    /// <summary>After a copy, the cache and kubelet need a moment to show its effect.</summary>
    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, Attempt> _attempts = new(StringComparer.Ordinal);

    private NamespacedName ImagesKey => new(options.Namespace, OwnImages.ConfigMap);

    /// <summary>Returns true if an agent's pod lacks an image that will be copied to its node, and no attempt has failed.</summary>
    public bool IsPending(Pod pod)
    {
        if (!pod.LacksImage || cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, pod.Spec?.NodeName ?? "")) is not { } node)
        {
            return false;
        }

        var isStuck = _attempts.GetValueOrDefault(node.Name) is { Failures: > 0 } or { Copies: > MaxExpectedCopies };
        return !isStuck && FindMirror(node) is { } mirror && DeliveryPlan.Supplies(pod, mirror.Spec.Agent, ReadOwnImages());
    }

    public async Task<ReconciliationResult<Node>> ReconcileAsync(Node node, CancellationToken cancellationToken)
    {
        var last = _attempts.GetValueOrDefault(node.Name);
        var wait = last?.NotBefore - time.GetUtcNow();
        var plan = PlanFor(node);
        if (wait > TimeSpan.Zero && (plan is null || SubjectOf(plan) == last!.Subject))
        {
            return ReconciliationResult<Node>.Success(node, wait);
        }

        if (plan is null)
        {
            _attempts.TryRemove(node.Name, out _);
            return ReconciliationResult<Node>.Success(node);
        }

        var subject = SubjectOf(plan);
        if (await TryDeliverAsync(node, plan, cancellationToken) is { } error)
        {
            // The queue retries at once, and that reconcile waits for the end of this longer backoff.
            var failures = last?.Subject == subject ? last.Failures + 1 : 1;
            _attempts[node.Name] = new Attempt(subject, failures, time.GetUtcNow() + BackoffAfter(failures));
            return ReconciliationResult<Node>.Failure(node, error);
        }

        var copies = last?.Subject == subject ? last.Copies + 1 : 1;
        _attempts[node.Name] = new Attempt(subject, Failures: 0, time.GetUtcNow() + s_settleTime, copies);
        return ReconciliationResult<Node>.Success(node, s_settleTime);
    }

    public Task<ReconciliationResult<Node>> DeletedAsync(Node node, CancellationToken cancellationToken)
    {
        _attempts.TryRemove(node.Name, out _);
        return Task.FromResult(ReconciliationResult<Node>.Success(node));
    }

    private static string SubjectOf(DeliveryPlan plan) => $"{plan.Images[0]} {plan.Sources.Count > 0}";

    private static TimeSpan BackoffAfter(int failures) =>
        TimeSpan.FromSeconds(Math.Min(s_firstBackoff.TotalSeconds * Math.Pow(2, failures - 1), s_maxBackoff.TotalSeconds));

    private DeliveryPlan? PlanFor(Node node) => FindMirror(node) is { } mirror
        ? DeliveryPlan.For(node, mirror.Spec.Agent, ReadOwnImages(), cache.Nodes.Items.Select(entry => entry.Value), cache.AgentPodOn)
        : null;

    private OwnImages? ReadOwnImages() => OwnImages.Read(cache.ConfigMaps.Items.GetValueOrDefault(ImagesKey));

    /// <summary>Returns the node's RegistryMirror; null if the node is to get no images now.</summary>
    private RegistryMirror? FindMirror(Node node)
    {
        var mirror = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror ?? ""));
        if (mirror is not { Metadata.DeletionTimestamp: null } || !MirrorState.MayChange(mirror) || !agents.HasAgent(node)
            || node.IsUnreachable)
        {
            return null;
        }

        return mirror;
    }

    /// <summary>Returns the cause of a failure; null if the node has the images now.</summary>
    private async Task<string?> TryDeliverAsync(Node node, DeliveryPlan plan, CancellationToken cancellationToken)
    {
        var images = string.Join(" and ", plan.Images.Select(image => image.Name));
        try
        {
            var source = await copier.CopyAsync(node, plan, () => waker.WakeAsync(node, cancellationToken), cancellationToken);
            if (plan.Own is not null)
            {
                await writer.PatchAsync(
                    Kinds.Node, node.Key, OwnImages.MarkNode(plan.Own.Tag, copier.TargetOf(node).Socket), cancellationToken);
            }

            events.Record(Kinds.Node, node, isWarning: false, EventReasons.ImagesDelivered, "Deliver", $"Copied {images} from {source}.");
            return null;
        }
        catch (Exception exception) when (exception is DeliveryException or ApiException)
        {
            events.Record(
                Kinds.Node, node, isWarning: true, EventReasons.DeliveryFailed, "Deliver", $"Cannot copy {images}: {exception.Message}.");
            return exception.Message;
        }
    }

    /// <summary>The last attempt for a node. The subject changes with the image, and when the first source appears.</summary>
    private sealed record Attempt(string Subject, int Failures, DateTimeOffset NotBefore, int Copies = 0);
}
