namespace Peili.Operator.Common;

/// <summary>
/// The reasons of the conditions of a NodeMirrorStatus. <c>make docs</c> writes their comments into docs/reference/reasons.md.
/// </summary>
internal static class NodeReasons
{
    /// <summary><c>Ready</c> is true: the node pulls through its agent.</summary>
    public const string Mirroring = nameof(Mirroring);

    /// <summary><c>Ready</c> is false: the agent responds, but does not serve images.</summary>
    /// <remarks>The message has the cause. Usually containerd is down, or its images are not listed yet.</remarks>
    public const string AgentNotReady = nameof(AgentNotReady);

    /// <summary><c>AgentReachable</c> is true: the agent responds, and is ready.</summary>
    public const string Answers = nameof(Answers);

    /// <summary><c>AgentReachable</c> is true, but the agent is not ready.</summary>
    /// <remarks>See <c>AgentNotReady</c>.</remarks>
    public const string NotServing = nameof(NotServing);

    /// <summary><c>AgentReachable</c> is unknown: the operator has not contacted the agent yet.</summary>
    public const string NotAsked = nameof(NotAsked);

    /// <summary><c>AgentReachable</c> is false: the Node has neither an internal nor an external IP address.</summary>
    /// <remarks>Set the node's address in kubelet, or check the cloud provider.</remarks>
    public const string NoAddress = nameof(NoAddress);

    /// <summary><c>AgentReachable</c> is false: the agent has never responded.</summary>
    /// <remarks>The message has the state of its pod, such as a missing image, a taken port or a full disk.</remarks>
    public const string NotStarted = nameof(NotStarted);

    /// <summary><c>AgentReachable</c> is false: the agent responded earlier, and does not now.</summary>
    /// <remarks>Check the node and the agent's pod. If both run, open TCP 29951 for the other nodes and the operator.</remarks>
    public const string Unreachable = nameof(Unreachable);

    /// <summary><c>LayersKept</c> is false: containerd discards layers, and the disk is too full to keep those in use.</summary>
    /// <remarks>Free disk space. See the <see href="../configure.md#kept-layers">limits</see>.</remarks>
    public const string DiskFull = nameof(DiskFull);

    /// <summary><c>PeersReachable</c> is true: other agents respond to this one.</summary>
    public const string Connected = nameof(Connected);

    /// <summary>
    /// <c>PeersReachable</c> is true, but for half a minute the agent has not reached some live agents over TCP. The node stays ready.
    /// </summary>
    /// <remarks>Open TCP and UDP 29951 between all nodes. Sites that cannot reach each other are not supported.</remarks>
    public const string SomePeersUnreachable = nameof(SomePeersUnreachable);

    /// <summary>
    /// <c>PeersReachable</c> is true, but UDP is blocked to more than the 128 peers for which TCP replaces it. The node stays ready and
    /// shares images, but a pull can miss a copy.
    /// </summary>
    /// <remarks>Open UDP 29951 between all nodes. The warning ends within a minute.</remarks>
    public const string TcpLimitReached = nameof(TcpLimitReached);

    /// <summary><c>PeersReachable</c> is true: no other agent runs.</summary>
    public const string Alone = nameof(Alone);

    /// <summary><c>PeersReachable</c> is false: the agent reaches no other agent.</summary>
    /// <remarks>Open TCP 29951 between all nodes.</remarks>
    public const string NoPeers = nameof(NoPeers);

    /// <summary>
    /// <c>PeersReachable</c> is false: UDP to some nodes is blocked and TCP cannot replace it, so this node shares nothing with them.
    /// Their agents have another key, or most of its peers are beyond the limit of 128.
    /// </summary>
    /// <remarks>Open UDP 29951 between all nodes.</remarks>
    public const string UdpBlocked = nameof(UdpBlocked);

    /// <summary><c>PeersReachable</c> is unknown, because the agent does not respond.</summary>
    /// <remarks>See the condition <c>AgentReachable</c>.</remarks>
    public const string AgentUnreachable = nameof(AgentUnreachable);

    /// <summary><c>ContainerdCompatible</c> is true: containerd's configuration allows mirroring.</summary>
    public const string Compatible = nameof(Compatible);

    /// <summary>
    /// <c>ContainerdCompatible</c> is false: remediation has edited containerd's files on the only control plane, and has not restarted
    /// containerd. The RegistryMirror has the same reason in <c>Progressing</c>.
    /// </summary>
    /// <remarks>Reboot the node, or restart containerd there at a quiet time. Until then the node pulls from the registries.</remarks>
    public const string RestartPending = nameof(RestartPending);

    /// <summary><c>ContainerdCompatible</c> is unknown: the agent has not checked containerd yet, or could not.</summary>
    /// <remarks>If it lasts, run <c>kubectl peili check NODE</c>.</remarks>
    public const string NotChecked = nameof(NotChecked);
}
