using System.Collections.Concurrent;
using Peili.Delivery;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Queues;
using Peili.Kubernetes.Rest;
using Peili.Operator.Agents;
using Peili.Operator.Cluster;
using Peili.Operator.Common;
using Peili.Operator.Resources;

namespace Peili.Operator.Delivery;

/// <summary>Brings the agent's image to nodes that cannot pull it. Events of the Node report each attempt.</summary>
internal sealed partial class DeliveryController(
    ClusterCache cache,
    ClusterWriter writer,
    AgentAddresses agents,
    ImageCopier copier,
    EventRecorder events,
    OperatorOptions options,
    TimeProvider time,
    ILogger<DeliveryController> logger)
{
    /// <summary>Each copy passes through the API server twice.</summary>
    private const int Workers = 8;

    /// <summary>After a copy, the cache and kubelet need a moment to show its effect.</summary>
    private static readonly TimeSpan s_settleTime = TimeSpan.FromSeconds(30);

    /// <summary>The plugin labels the first nodes just after it has written the ConfigMap.</summary>
    private static readonly TimeSpan s_labelDelay = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_firstBackoff = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxBackoff = TimeSpan.FromMinutes(5);

    private readonly ConcurrentDictionary<string, Attempt> _attempts = new(StringComparer.Ordinal);

    private NamespacedName ImagesKey => new(options.Namespace, OwnImages.ConfigMap);

    /// <summary>Works until the token fires.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using var queue = new WorkQueue<string>(time);
        cache.Nodes.Subscribe(key => queue.Add(key.Name));
        cache.Pods.Subscribe(key => EnqueueIfStuck(cache.Pods.Items.GetValueOrDefault(key)));
        cache.Mirrors.Subscribe(_ => cache.Pods.Items.Values.ToList().ForEach(EnqueueIfStuck));
        cache.ConfigMaps.Subscribe(key =>
        {
            foreach (var node in key == ImagesKey ? cache.Nodes.Items.Keys : [])
            {
                queue.AddAfter(node.Name, s_labelDelay);
            }
        });
        await queue.RunAsync(Workers, ReconcileAsync, (node, exception) => LogFailed(node, exception.Message), cancellationToken);

        void EnqueueIfStuck(Pod? pod)
        {
            if (pod is { IsAgent: true, LacksImage: true, Spec.NodeName: { } node })
            {
                queue.Add(node);
            }
        }
    }

    private async Task<TimeSpan?> ReconcileAsync(string name, CancellationToken cancellationToken)
    {
        var node = cache.Nodes.Items.GetValueOrDefault(new NamespacedName(null, name));
        var last = _attempts.GetValueOrDefault(name);
        var wait = last?.NotBefore - time.GetUtcNow();
        if (node is null || PlanFor(node) is not { } plan)
        {
            if (wait > TimeSpan.Zero)
            {
                return wait;
            }

            _attempts.TryRemove(name, out _);
            return null;
        }

        var subject = $"{plan.Images[0]} {plan.Sources.Count > 0}";
        if (last?.Subject == subject && wait > TimeSpan.Zero)
        {
            return wait;
        }

        var pause = s_settleTime;
        var failures = 0;
        if (!await TryDeliverAsync(node, plan, cancellationToken))
        {
            failures = last?.Subject == subject ? last.Failures + 1 : 1;
            pause = TimeSpan.FromSeconds(Math.Min(s_firstBackoff.TotalSeconds * Math.Pow(2, failures - 1), s_maxBackoff.TotalSeconds));
        }

        _attempts[name] = new Attempt(subject, failures, time.GetUtcNow() + pause);
        return pause;
    }

    private DeliveryPlan? PlanFor(Node node)
    {
        var mirror = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, node.Mirror ?? ""));
        if (mirror is not { Metadata.DeletionTimestamp: null } || !MirrorState.MayChange(mirror) || !agents.HasAgent(node)
            || node.IsUnreachable)
        {
            return null;
        }

        var own = OwnImages.Read(cache.ConfigMaps.Items.GetValueOrDefault(ImagesKey));
        return DeliveryPlan.For(node, mirror.Spec.Agent, own, cache.Nodes.Items.Select(entry => entry.Value), cache.AgentPodOn);
    }

    private async Task<bool> TryDeliverAsync(Node node, DeliveryPlan plan, CancellationToken cancellationToken)
    {
        var images = string.Join(" and ", plan.Images.Select(image => image.Name));
        try
        {
            var source = await copier.CopyAsync(node, plan, cancellationToken);
            if (plan.Own is not null)
            {
                await writer.PatchAsync(
                    Kinds.Node, node.Key, OwnImages.MarkNode(plan.Own.Tag, copier.TargetOf(node).Socket), cancellationToken);
            }

            // Its successor starts at once, without kubelet's backoff.
            if (cache.AgentPodOn(node.Name) is { LacksImage: true } stuck)
            {
                await writer.DeleteAsync(Kinds.Pod, stuck.Key, cancellationToken);
            }

            events.Record(Kinds.Node, node, isWarning: false, EventReasons.ImagesDelivered, "Deliver", $"Copied {images} from {source}.");
            return true;
        }
        catch (Exception exception) when (exception is DeliveryException or ApiException)
        {
            LogFailed(node.Name, exception.Message);
            events.Record(
                Kinds.Node, node, isWarning: true, EventReasons.DeliveryFailed, "Deliver", $"Cannot copy {images}: {exception.Message}.");
            return false;
        }
    }

    [LoggerMessage(EventId = 900, Level = LogLevel.Warning, Message = "Copying images to {Node} failed, retrying: {Reason}")]
    private partial void LogFailed(string node, string reason);

    /// <summary>The last attempt for a node. The subject changes with the image, and when the first source appears.</summary>
    private sealed record Attempt(string Subject, int Failures, DateTimeOffset NotBefore);
}
