namespace Peili.NodeAgent.Mirror.PullApi.Clients;

/// <summary>The sockets that may be containerd's.</summary>
/// <param name="IsPulling">False while containerd is down or starting, so that no socket is its.</param>
/// <param name="Cgroup">The ID of containerd's cgroup; null if it is unknown.</param>
/// <param name="IsSelective">False if the agent's own socket passes too. With cgroup v1, all sockets have one ID.</param>
internal sealed record CgroupRule(bool IsPulling, ulong? Cgroup, bool IsSelective)
{
    public static CgroupRule Nobody { get; } = new(IsPulling: false, Cgroup: null, IsSelective: true);

    public static CgroupRule Unknown { get; } = new(IsPulling: true, Cgroup: null, IsSelective: false);

    /// <summary>
    /// A kernel that has reported containerd's cgroup reports that of each of its sockets. So a client gains nothing by hiding its own.
    /// </summary>
    public bool Admits(ulong? client) => IsPulling && (Cgroup is null || Cgroup == client);
}
