using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Flavors;
using Peili.Kubernetes.Events;
using Peili.Operator.Cluster;
using Peili.Operator.Cluster.Manifests;
using Peili.Operator.Cluster.Resources;
using Peili.Operator.Common;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>
/// Remediates nodes one at a time, by a pod each: workers first, control planes last. The pods are its only state. A failed one stays, with
/// its log, until somebody deletes it or its node is compatible; one that succeeded stays until its node is compatible; one that records
/// a loss stays until somebody deletes it. A loss, a failed control plane or a third failure stops the series.
/// </summary>
/// <remarks>Each RegistryMirror has its own series. It neither waits for the workers of other pools nor stops at their failures.</remarks>
internal sealed class Remediation(
    ClusterCache cache,
    ClusterWriter writer,
    EventRecorder events,
    OperatorPullSecrets pullSecrets,
    OperatorOptions options,
    TimeProvider time)
{
    private const int FailuresThatStop = 3;

    /// <summary>The pod's own deadline, and time for the agent to look again.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromMinutes(15);

    /// <summary>The longest time for which control planes wait for a worker that has no verdict.</summary>
    private static readonly TimeSpan s_verdictTimeout = TimeSpan.FromMinutes(3);

    private const string NodeAnnotation = "peili.dev/remediates";

    /// <summary>The name of the pod that remedies a node.</summary>
    public static string PodNameOf(string node) => HostPod.NameOf(HostPod.Remediate, node);

    /// <summary>The node of a remediation's pod.</summary>
    public static string NodeOf(Pod pod) => pod.Metadata.Annotations![NodeAnnotation];

    /// <summary>Returns the first loss that nobody has acknowledged, even if remediation is off or paused by now; null for none.</summary>
    public static RemediationLoss? FindLoss(ClusterCache cache, string mirror) =>
        PodsOf(cache, mirror).Select(RemediationLoss.Of).FirstOrDefault(loss => loss is not null);

    /// <summary>Goes on with it.</summary>
    /// <param name="mirror">Whose nodes they are.</param>
    /// <param name="nodes">Its nodes.</param>
    /// <param name="image">The agents' image.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>How far it is; null where the spec wants none and none is under way.</returns>
    public async Task<RemediationState?> AdvanceAsync(
        RegistryMirror mirror, IReadOnlyList<(Node Node, Flavor Flavor, NodeMirrorStatusStatus? Status)> nodes, string image, CancellationToken cancellationToken)
    {
        var all = PodsOf(cache, mirror.Key.Name);
        var pods = Array.FindAll(all, pod => RemediationLoss.Of(pod) is null);
        var isMirroring = mirror.Spec.Mode == MirrorMode.Mirror && mirror.Metadata.DeletionTimestamp is null;
        var isWanted = isMirroring && mirror.Spec.Containerd.Remediation == RemediationMode.Restart;
        foreach (var pod in pods)
        {
            // A node is compatible as soon as containerd is back, while its pod still compares the containers.
            var (node, _, status) = nodes.FirstOrDefault(one => one.Node.Name == NodeOf(pod));
            var hasEnded = pod.Status?.Phase is "Succeeded" or "Failed";
            var isRecordNeeded = isWanted || (isMirroring && DeferredRestart.IsRecordedBy(pod));
            if (node is null || (hasEnded && (!isRecordNeeded || IsDone(pod, status))))
            {
                await writer.DeleteAsync(Kinds.Pod, pod.Key, cancellationToken);
            }
        }

        if (!isWanted)
        {
            return null;
        }

        // A node that is away keeps the verdict of before: what it needs now is not known, and no pod would start there.
        var waiting = nodes.Where(node => node.Status?.Verdict == Verdict.NeedsConfiguration && !IsSilent(node.Status)
            && node.Status.Findings.ToPlan().CanRemediate(node.Flavor) && all.All(pod => NodeOf(pod) != node.Node.Name)).ToArray();
        var active = Array.FindAll(pods, pod => !DeferredRestart.IsRecordedBy(pod));
        var failed = active.Where(pod => pod.Status?.Phase == "Failed" || time.GetUtcNow() - pod.Metadata.CreationTimestamp >= s_patience)
            .ToArray();
        var (names, why) = (failed.Select(NodeOf).ToArray(), failed.Length > 0 ? HostPod.FailureOf(failed[0]) : "");

        // One that has succeeded is under way until its node is seen to be compatible.
        if (active.Except(failed).FirstOrDefault() is { } running)
        {
            return new RemediationState(NodeOf(running), names, why, waiting.Length, IsStopped: false);
        }

        // A second control plane in trouble could cost etcd its quorum.
        var hasLoss = pods.Length < all.Length;
        var hasFailedControlPlane = nodes.Any(node => node.Node.IsControlPlane && names.Contains(node.Node.Name, StringComparer.Ordinal));
        if (waiting.Length == 0 || hasLoss || hasFailedControlPlane || failed.Length >= FailuresThatStop)
        {
            return failed.Length == 0 ? null : new RemediationState(null, names, why, waiting.Length, IsStopped: waiting.Length > 0);
        }

        var next = waiting.OrderBy(node => node.Node.IsControlPlane).ThenBy(node => node.Node.Name, StringComparer.Ordinal).First();
        if (next.Node.IsControlPlane && nodes.Any(node => IsWorkerAboutToReport(node.Node, node.Status)))
        {
            return new RemediationState(null, names, why, waiting.Length, IsStopped: false);
        }

        var defersRestart = DeferredRestart.IsNeeded(next.Node, next.Flavor, next.Status!.ContainerdVersion, cache.Nodes.Items.Values);
        var rendered = Render(mirror, next.Node, next.Flavor, image, defersRestart);
        await pullSecrets.LendAsync(rendered, cancellationToken);
        await writer.ApplyFirstAdmittedAsync(HostPod.Kind, PodResources.Variants(rendered, mirror.Spec.Agent), cancellationToken);
        var action = $"Editing the configuration of containerd {(defersRestart ? "without a restart" : "and restarting it")}";
        var cause = next.Status.Findings.ToPlan().Steps[0].Message;
        events.Record(Kinds.Node, next.Node, isWarning: false, "Remediating", "Remediate", $"{action}: {cause}");
        return new RemediationState(next.Node.Name, names, why, waiting.Length - 1, IsStopped: false);
    }

    /// <summary>A step that only a person can take, such as a change of the snapshotter, does not hold up the other nodes.</summary>
    private static bool IsDone(Pod pod, NodeMirrorStatusStatus? status) => status?.Verdict switch
    {
        Verdict.Compatible => true,
        Verdict.NeedsConfiguration => pod.Status?.Phase == "Succeeded" && status.Findings.ToPlan().IsRemediated,
        _ => false,
    };

    private static Pod[] PodsOf(ClusterCache cache, string mirror) =>
    [
        .. cache.Pods.Items.Values
            .Where(pod => pod.Metadata.Annotations?.ContainsKey(NodeAnnotation) == true)
            .Where(pod => pod.Metadata.Labels?.GetValueOrDefault(Node.MirrorLabel) == mirror)
            .OrderBy(NodeOf, StringComparer.Ordinal),
    ];

    /// <summary>In a new installation, the agent of a control plane can be the first to report.</summary>
    private bool IsWorkerAboutToReport(Node node, NodeMirrorStatusStatus? status)
    {
        if (node.IsControlPlane || node.IsUnreachable || status is { Verdict: not Verdict.Unknown })
        {
            return false;
        }

        var check = status?.Conditions.FirstOrDefault(condition => condition.Type == NodeConditions.ContainerdCompatible);
        return check?.LastTransitionTime is not { } since || time.GetUtcNow() - since < s_verdictTimeout;
    }

    private JsonObject Render(RegistryMirror mirror, Node node, Flavor flavor, string image, bool defersRestart)
    {
        // The command writes its backups to the state path as given, so the path must lead into the host's mount.
        var containerd = mirror.Spec.Containerd;
        string[] said =
        [
            $"--flavor={flavor.Name}", "--state-path=/host/var/lib/peili",
            .. new[] { ("--hosts-dir", containerd.HostsPath), ("--containerd-socket", containerd.SocketPath), ("--containerd-config", containerd.ConfigPath) }
                .Where(option => option.Item2.Length > 0).Select(option => $"{option.Item1}={option.Item2}"),
        ];
        var rendered = HostPod.Render("remediate", options.Namespace, mirror.Metadata.Name!, node.Name, mirror.Spec.Agent, image, said);
        rendered["metadata"]!["annotations"]![NodeAnnotation] = node.Name;
        if (defersRestart)
        {
            rendered["metadata"]!["annotations"]![DeferredRestart.Annotation] = "true";
            rendered["spec"]!["containers"]![0]!["args"]!.AsArray().Add((JsonNode)DeferredRestart.Option);
        }

        return rendered;
    }

    private static bool IsSilent(NodeMirrorStatusStatus status) => status.Conditions.Any(condition => condition is { Type: NodeConditions.AgentReachable, Status: "False" });
}
