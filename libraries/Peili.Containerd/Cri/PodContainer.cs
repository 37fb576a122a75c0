namespace Peili.Containerd.Cri;

/// <summary>A container of a pod, as the CRI plugin reports it.</summary>
/// <param name="Id">Its ID. A restart by kubelet creates a container with another one.</param>
/// <param name="Name">Its namespace, pod and name, as in <c>kube-system/etcd-a/etcd</c>.</param>
/// <param name="State">Its state.</param>
public sealed record PodContainer(string Id, string Name, PodContainerState State)
{
    /// <summary>The UID of its pod.</summary>
    public required string PodUid { get; init; }

    /// <summary>True if the sandbox in which it was created is ready.</summary>
    public required bool IsSandboxReady { get; init; }

    /// <summary>The number of times that kubelet has restarted it.</summary>
    public uint Restarts { get; init; }

    /// <summary>Creation time.</summary>
    public DateTimeOffset CreatedAt { get; init; }
}
