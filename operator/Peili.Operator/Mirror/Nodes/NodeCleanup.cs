using System.Collections.Concurrent;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Events;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>
/// Restores containerd's hosts files on a node whose agent is gone or does not answer, by a pod that runs <c>peili-agent cleanup</c>. The node is marked with the flavor
/// <see cref="Flavor"/> meanwhile, so that another leader goes on.
/// </summary>
internal sealed class NodeCleanup(
    ClusterCache cache,
    ClusterWriter writer,
    EventRecorder events,
    OperatorPullSecrets pullSecrets,
    OperatorOptions options,
    TimeProvider time)
{
    /// <summary>The value of the flavor label of a node that is being cleaned up. No DaemonSet selects it.</summary>
    public const string Flavor = "cleanup";

    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(3);

    private readonly ConcurrentDictionary<string, (DateTimeOffset Since, bool WantsOwnImage)> _running = new(StringComparer.Ordinal);

    /// <summary>Goes on with the cleanup of a node.</summary>
    /// <param name="node">The node.</param>
    /// <param name="mirror">The RegistryMirror that it belonged to, which may be gone.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Whether it has ended, well or not.</returns>
    public async Task<bool> RunAsync(Node node, string mirror, CancellationToken cancellationToken)
    {
        var (since, wantsOwnImage) = _running.GetOrAdd(node.Name, (time.GetUtcNow(), false));
        var key = new NamespacedName(options.Namespace, HostPod.NameOf("cleanup", node.Name));
        var pod = cache.Pods.Items.GetValueOrDefault(key);

        // kubelet also reports a pod as failed that was deleted to be replaced.
        var hasEnded = pod is { Status.Phase: "Succeeded" } or { Status.Phase: "Failed", Metadata.DeletionTimestamp: null };
        if (!hasEnded && time.GetUtcNow() - since < s_patience && !node.IsUnreachable)
        {
            var owner = cache.Mirrors.Items.GetValueOrDefault(new NamespacedName(null, mirror))?.Spec.Agent ?? new AgentSpec();
            var image = owner.Image.Length > 0 && !wantsOwnImage ? owner.Image : options.AgentImage;

            // An agent that still runs would write its hosts files again.
            if (pod is null && cache.AgentPodOn(node.Name) is null)
            {
                string[] arguments = ["--state-path=/var/lib/peili", "--keep-configured"];
                var rendered = HostPod.Render("cleanup", options.Namespace, mirror, node.Name, owner, image, arguments);
                await pullSecrets.LendAsync(rendered, cancellationToken);
                await writer.ApplyFirstAdmittedAsync(HostPod.Kind, PodResources.Variants(rendered, owner), cancellationToken);
            }
            else if (pod?.LacksImage == true && image != options.AgentImage)
            {
                // A wrong image may be why there is no agent.
                _running[node.Name] = (since, true);
                await writer.DeleteAsync(Kinds.Pod, key, cancellationToken);
            }

            return false;
        }

        if (pod?.Status?.Phase == "Succeeded")
        {
            events.Record(Kinds.Node, node, isWarning: false, "CleanedUp", "Release", "The agent was gone. A pod has restored the hosts files of containerd.");
        }
        else
        {
            RecordFailure(events, node, $"The agent does not answer, and pod {key} {(pod is null ? "could not be created" : $"failed ({HostPod.FailureOf(pod).TrimEnd('.')})")}");
        }

        if (pod is not null)
        {
            await writer.DeleteAsync(Kinds.Pod, key, cancellationToken);
        }

        _running.TryRemove(node.Name, out _);
        return true;
    }

    /// <summary>Ends the cleanup of a node that gets an agent again.</summary>
    public async Task CancelAsync(Node node, CancellationToken cancellationToken)
    {
        _running.TryRemove(node.Name, out _);
        if (cache.Pods.Items.GetValueOrDefault(new NamespacedName(options.Namespace, HostPod.NameOf("cleanup", node.Name))) is { } pod)
        {
            await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
        }
    }

    /// <summary>Records that a node was left as it is.</summary>
    public static void RecordFailure(EventRecorder events, Node node, string why) => events.Record(
        Kinds.Node,
        node,
        isWarning: true,
        "NotReleased",
        "Release",
        $"{why}, so the hosts files of containerd were not restored. {FlavorCatalog.BuiltIn.Detect(node.Facts).Tools.RestoreHosts}");
}
