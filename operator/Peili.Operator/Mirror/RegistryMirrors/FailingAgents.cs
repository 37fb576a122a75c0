using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Separates the agents that fail from those that start or stop. kubelet reports errors for all of them.</summary>
internal static class FailingAgents
{
    /// <summary>Returns the pods that will not become ready by themselves.</summary>
    public static Pod[] Find(MirrorObservation seen, DateTimeOffset now)
    {
        var down = seen.Nodes.Where(node => node.Node.IsUnreachable).Select(node => node.Node.Name).ToHashSet(StringComparer.Ordinal);
        return [.. seen.Pods.Where(HasTrouble).Where(pod => !IsExpected(pod)).OrderBy(pod => pod.TargetNode, StringComparer.Ordinal)];

        bool IsExpected(Pod pod) => down.Contains(pod.TargetNode ?? "") || seen.AwaitingImage.Contains(pod.Key.Name)
            || pod.AwaitsHandover(now) || IsRestarting(pod, now);
    }

    /// <summary>Returns true if kubelet reports an error for a pod that should run. A deleted pod reports its exit status.</summary>
    public static bool HasTrouble(Pod pod) => pod is { IsReady: false, Metadata.DeletionTimestamp: null, Trouble: not null };

    private static bool IsRestarting(Pod pod, DateTimeOffset now)
    {
        var ready = pod.Status?.Conditions?.FirstOrDefault(condition => condition.Type == "Ready");
        var notReadySince = ready?.LastTransitionTime ?? pod.Metadata.CreationTimestamp;
        return WasStoppedByNode(pod) && now - notReadySince < Node.StartupGrace;
    }

    /// <summary>Returns true if a shutdown, a power loss or a restart of containerd has ended the pod's last container.</summary>
    private static bool WasStoppedByNode(Pod pod)
    {
        // During a graceful shutdown, kubelet terminates its pods and rejects new ones.
        if (pod.Status?.Reason is "Terminated" or "NodeShutdown")
        {
            return true;
        }

        var container = pod.Status?.ContainerStatuses?.FirstOrDefault(status => !status.Ready);
        if (pod.LacksImage || container?.State?.Waiting?.Reason == "CrashLoopBackOff")
        {
            return false;
        }

        // containerd reports Unknown for a container whose process is gone. An agent exits with 0 only after a signal.
        var end = container?.State?.Terminated ?? container?.LastState?.Terminated;
        return end is { Reason: "Unknown" or "ContainerStatusUnknown" } or { ExitCode: 0 };
    }
}
