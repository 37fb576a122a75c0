using System.Text.Json.Serialization;
using k8s.Models;
using Peili.Kubernetes.Models;

namespace Peili.Crds.BuiltIn;

/// <summary>A pod of an agent, or of a remediation.</summary>
[KubernetesEntity(Group = "", ApiVersion = "v1", Kind = "Pod", PluralName = "pods")]
internal sealed record Pod : ApiObject
{
    /// <summary>An agent has 75 seconds to stop, and the scheduler retries within ten more.</summary>
    private static readonly TimeSpan s_handoverTime = TimeSpan.FromSeconds(90);

    public PodSpec? Spec { get; init; }

    public PodStatus? Status { get; init; }

    /// <summary>Whether it is an agent's, and not a remediation's.</summary>
    public bool IsAgent => Metadata.Labels?.ContainsKey(Node.FlavorLabel) == true;

    /// <summary>The node that it is on, or that its DaemonSet has created it for while it is not scheduled.</summary>
    [JsonIgnore]
    public string? TargetNode => Spec?.NodeName ?? Spec?.Affinity?.FindOnlyNode();

    public bool IsReady => Status?.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true;

    /// <summary>
    /// True if Kubernetes has marked the pod as not ready because its node is not. kubelet's last report then still has ready containers.
    /// </summary>
    [JsonIgnore]
    public bool IsOnLostNode =>
        !IsReady && Status?.Conditions?.Any(condition => condition is { Type: "ContainersReady", Status: "True" }) == true;

    public bool IsRunning => Status?.ContainerStatuses?.Any(container => container.State?.Running is not null) == true;

    /// <summary>Whether a container of it runs, or ran.</summary>
    public bool HasRun => Status?.ContainerStatuses?.Any(container => container.State is { Waiting: null } || container.LastState?.Terminated is not null) == true;

    /// <summary>Whether its image cannot be had.</summary>
    public bool LacksImage => Status?.ContainerStatuses?.Any(container => container.State?.Waiting?.Reason is "ErrImagePull" or "ImagePullBackOff" or "InvalidImageName" or "ErrImageNeverPull") == true;

    /// <summary>Why it does not become ready, as far as the scheduler, its containers or its end say; null where they do not.</summary>
    public string? Trouble
    {
        get
        {
            if (Status?.Conditions?.FirstOrDefault(condition => condition is { Type: "PodScheduled", Status: "False", Reason: "Unschedulable" }) is { } scheduled)
            {
                return $"{scheduled.Reason}: {scheduled.Message}";
            }

            // Evicted, or refused by the kubelet: the pod never had containers.
            if (Status is { Phase: "Failed", ContainerStatuses: null or { Count: 0 } } failed)
            {
                return string.Join(": ", new[] { failed.Reason ?? "Failed", failed.Message }.OfType<string>());
            }

            var container = Status?.ContainerStatuses?.FirstOrDefault(status => !status.Ready);
            var waiting = container?.State?.Waiting;
            var ended = (container?.State?.Terminated ?? container?.LastState?.Terminated) is { } last ? last.Cause : null;

            // kubelet alternates between an attempt and its back-off. Both get the same text.
            return waiting switch
            {
                null or { Reason: null or "ContainerCreating" or "PodInitializing" } => ended,
                { Reason: "CrashLoopBackOff" or "RunContainerError" } when ended is not null => ended,
                { Reason: "ImagePullBackOff" } when waiting.Message?.Split("ErrImagePull: ", 2) is [_, var cause] =>
                    $"ErrImagePull: {cause}",
                _ => string.Join(": ", new[] { waiting.Reason, ended ?? waiting.Message }.Where(text => !string.IsNullOrEmpty(text))),
            };
        }
    }

    /// <summary>Returns true while its host ports may still belong to the agent of its node's former pool.</summary>
    public bool AwaitsHandover(DateTimeOffset now) =>
        Spec?.NodeName is null && now - Metadata.CreationTimestamp < s_handoverTime
        && Trouble?.Contains("free ports", StringComparison.Ordinal) == true;
}
