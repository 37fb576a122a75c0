using Peili.Crds.BuiltIn;
using Peili.Delivery;

namespace Peili.Kubectl.Common.Api;

/// <summary>Separates the pods that start or stop from those that fail.</summary>
internal static class PodStartup
{
    /// <summary>The time in which a started program connects, and the statuses report that.</summary>
    public static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(30);

    /// <summary>Returns true if the pod starts or stops without an error, and is not overdue.</summary>
    public static bool IsInProgress(Pod pod, DateTimeOffset now)
    {
        if (pod.Metadata.DeletionTimestamp is { } deadline)
        {
            return now - deadline < SettlingTime;
        }

        if (FaultOf(pod) is not null && !pod.AwaitsHandover(now))
        {
            return false;
        }

        return RunningSince(pod) is { } start ? now - start < SettlingTime : now - pod.Metadata.CreationTimestamp < Node.StartupGrace;
    }

    /// <summary>Returns the error of a pod that should run. An image that the operator has yet to copy is no error.</summary>
    public static string? FaultOf(Pod pod)
    {
        var awaitsCopy = pod is { LacksImage: true, Spec.Containers: [{ Image: { } image }, ..] } && OwnImages.IsOwn(image);
        return awaitsCopy || pod.IsReady || pod.Metadata.DeletionTimestamp is not null ? null : pod.Trouble;
    }

    /// <summary>Returns true if kubelet fails to pull the pod's image from a registry.</summary>
    public static bool CannotPull(Pod pod) => pod.LacksImage && FaultOf(pod) is not null;

    public static DateTimeOffset? RunningSince(Pod pod) =>
        pod.Status?.ContainerStatuses?.Max(container => container.State?.Running?.StartedAt);
}
