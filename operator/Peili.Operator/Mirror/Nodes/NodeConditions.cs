using System.Globalization;
using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Kubernetes.Models;
using Peili.Operator.Cluster.Agents;
using Peili.Operator.Common;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>The conditions of a NodeMirrorStatus.</summary>
internal static class NodeConditions
{
    public const string Ready = "Ready";
    public const string AgentReachable = "AgentReachable";
    public const string PeersReachable = "PeersReachable";
    public const string ContainerdCompatible = "ContainerdCompatible";
    public const string LayersKept = "LayersKept";

    private const string Lost = "Unreachable";

    private const string DiskFullMessage = "containerd discards layers, and the disk is too full for the agent to keep them. Other nodes "
        + "cannot get these images from here. Free disk space, or give the node a larger disk.";

    /// <summary>What an agent says of a registry whose hosts it has written.</summary>
    public const string Mirrored = "Mirrored";

    /// <summary>All of them, on top of those there were.</summary>
    public static IReadOnlyList<Condition> Of(NodeObservation seen, Verdict verdict, IReadOnlyList<NodeFinding> findings, IReadOnlyList<Condition>? before, DateTimeOffset now)
    {
        var containerd = ContainerdCondition.Of(seen, verdict, findings);
        Condition[] parts = seen.Assignment.HasAgent ? [Agent(seen, before), Peers(seen), containerd] : [containerd];

        // Such a node still pulls through its agent, so it stays ready.
        Condition[] layers = seen.Report?.Reply?.LayerDiskFull == true ? [DiskFull(seen.KeepLayers)] : [];
        IReadOnlyList<Condition> conditions =
            [.. (before ?? []).Where(old => old.Type == Ready || parts.Concat(layers).Any(part => part.Type == old.Type))];
        foreach (var condition in parts.Concat(layers).Append(Overall(seen, parts)))
        {
            conditions = condition.In(conditions, condition is { Type: AgentReachable, Status: "False" } ? seen.Report?.UnreachableSince ?? now : now);
        }

        return conditions;
    }

    private static Condition DiskFull(KeepLayersSpec limits) => False(
        LayersKept,
        NodeReasons.DiskFull,
        $"{DiskFullMessage} spec.keepLayers.releasePercent is {limits.ReleasePercent}. "
        + "With 70 or more, layers in use stay until the disk is at least 84.5 % full.");

    private static Condition Agent(NodeObservation seen, IReadOnlyList<Condition>? before) => seen.Report switch
    {
        _ when seen.Node.Address is null => False(
            AgentReachable,
            "NoAddress",
            "The Node has neither an InternalIP nor an ExternalIP. Set the kubelet's --node-ip, or check the cloud provider."),
        { IsReachable: true, Reply.NotReady: "" } => True(AgentReachable, "Answers", "The agent is ready."),
        { IsReachable: true, Reply.NotReady: var reason } => True(AgentReachable, "NotServing", $"The agent is not ready: {reason}."),
        { UnreachableSince: { } since } report => Unreachable(seen, report, since, before?.FirstOrDefault(condition => condition.Type == AgentReachable)),
        _ => Unknown(AgentReachable, "NotAsked", $"The agent was not contacted yet.{PodTrouble(seen)}"),
    };

    // An operator that has begun since then knows from the condition of before since when it is, and that the agent had answered.
    private static Condition Unreachable(NodeObservation seen, AgentReport report, DateTimeOffset since, Condition? before)
    {
        since = before is { Status: "False", LastTransitionTime: { } flipped } ? flipped : since;
        var hasAnswered = report.Reply is not null || before is { Status: "True" } or { Reason: Lost };

        // A pod that does not run explains the silence. The network's symptoms would mislead, and change with each restart.
        var isPodDown = seen.Pod is { Trouble: not null } or { Status.Phase: "Pending" } or { Metadata.DeletionTimestamp: not null };
        var cause = isPodDown ? "" : $" ({report.Error}). {HowPeersSeeIt(seen.Member, report.MayBeFirewalled)}";
        var time = since.UtcDateTime.ToString("yyyy-MM-dd'T'HH:mm:ss'Z'", CultureInfo.InvariantCulture);
        var message = $"The agent has not responded since {time}{cause}.{PodTrouble(seen)}";
        return False(AgentReachable, hasAnswered ? Lost : "NotStarted", message);
    }

    /// <summary>A firewall that passes replies keeps a member alive, because its own datagrams open the way back.</summary>
    private static string HowPeersSeeIt(Member? member, bool mayBeFirewalled) => member?.State switch
    {
        null => "No other agent has seen it",
        "Alive" when mayBeFirewalled => "Its datagrams reach other agents, but its TCP port may be closed to them too. "
            + "In the node's firewall, open the peer port for TCP from the other nodes and from the operator's pods",
        "Alive" => "Other agents still report it as alive",
        var state => $"Other agents report it as {state.ToLowerInvariant()}",
    };

    private static string PodTrouble(NodeObservation seen) => seen.Pod switch
    {
        null => $" The node has no agent pod.{DescribeTaints(seen.Node)}",
        { Metadata.DeletionTimestamp: not null } => " Its pod is terminating.",
        { Trouble: { } trouble } => $" Agent pod: {trouble.TrimEnd('.')}.",
        { Status.Phase: "Pending", Key: var pod } =>
            $" Its pod has not started: kubectl -n {pod.Namespace} describe pod {pod.Name} shows why.",
        _ => "",
    };

    /// <summary>Kubernetes' own taints come with a state of the node, and are no matter of the pool.</summary>
    private static string DescribeTaints(Node node)
    {
        var keys = node.Taints.Where(taint => taint.Effect != "PreferNoSchedule" && !Node.IsStartupTaint(taint, further: null))
            .Select(taint => taint.Key).Where(key => !key.StartsWith("node.kubernetes.io/", StringComparison.Ordinal)).ToArray();
        return keys.Length == 0 ? "" : $" If its RegistryMirror has spec.tolerations, they must allow the taint {Names.Of(keys)}.";
    }

    private static Condition Peers(NodeObservation seen) => seen.Report switch
    {
        { IsReachable: true, Reply.Overlay: { UdpBlocked: { Count: > 0 } blocked } } => False(
            PeersReachable,
            NodeReasons.UdpBlocked,
            $"UDP packets to {string.Join(", ", blocked)} are lost, and TCP cannot replace them, so no image is shared with these nodes. "
            + "Open the peer port for UDP."),
        { IsReachable: true, Reply: { TunnelLimit: { CutsOffMost: true } limit } reply } => False(
            PeersReachable, NodeReasons.UdpBlocked, DescribeLimit(limit, reply, "Most peers are beyond that, and many copies are missed")),

        // It stays true: one closed node must not make all others unready.
        { IsReachable: true, Reply: { Overlay.Alive: > 1, UnreachablePeers: { Count: > 0 } unreachable } } => True(
            PeersReachable,
            NodeReasons.SomePeersUnreachable,
            $"The agent cannot reach {Names.Of(unreachable)} over TCP, although agents run there. It gets no images from there."),
        { IsReachable: true, Reply: { TunnelLimit: { } limit } reply } => True(
            PeersReachable, NodeReasons.TcpLimitReached, DescribeLimit(limit, reply, "Images are shared, but a pull can miss a copy")),

        // No message counts the peers. Every node that joins or leaves would change the statuses of all others.
        { IsReachable: true, Reply.Overlay: { Alive: > 1, TcpOnly: > 0 } } =>
            True(PeersReachable, "Connected", "Other agents respond, some of them only over TCP."),
        { IsReachable: true, Reply.Overlay.Alive: > 1 } => True(PeersReachable, "Connected", "Other agents respond."),
        { IsReachable: true } when seen.IsOnlyAgent => True(PeersReachable, "Alone", "No other agent runs."),
        { IsReachable: true } => False(PeersReachable, "NoPeers", "The agent reaches no other agent. Open the peer port between the nodes for TCP."),
        _ => Unknown(PeersReachable, "AgentUnreachable", "The agent does not respond."),
    };

    private static string DescribeLimit(TunnelLimit limit, StatusReply reply, string effect)
    {
        var port = reply.Address[(reply.Address.LastIndexOf(':') + 1)..];
        return $"UDP is blocked, and TCP replaces it for only {limit.MaxPeers} peers. {effect}. Open UDP {port} between all nodes.";
    }

    private static Condition Overall(NodeObservation seen, Condition[] parts)
    {
        if (seen.Report is { IsReachable: true, Reply: { NotReady.Length: > 0 } reply })
        {
            // Wrong paths also keep the agent from serving, and only the node's plan has their remedy.
            var plan = parts.FirstOrDefault(
                part => part is { Type: ContainerdCompatible, Status: "False", Reason: not NodeReasons.RestartPending });
            return plan is null ? False(Ready, "AgentNotReady", $"{reply.NotReady}.") : False(Ready, plan.Reason, plan.Message);
        }

        if (parts.FirstOrDefault(part => part.Status == "False") is { } wrong)
        {
            return False(Ready, wrong.Reason, wrong.Message);
        }

        if (seen.Report is { IsReachable: true, Reply: { } answered } && answered.Registries.FirstOrDefault(registry => registry.State != Mirrored) is { } registry)
        {
            return False(Ready, $"Hosts{registry.State}", registry.Message.Length > 0 ? registry.Message : $"The hosts files of containerd are not written yet ({registry.State}).");
        }

        return parts.FirstOrDefault(part => part.Status != "True") is { } unknown
            ? Unknown(Ready, unknown.Reason, unknown.Message)
            : True(Ready, "Mirroring", "The node mirrors images.");
    }

    public static Condition True(string type, string reason, string message) =>
        new() { Type = type, Status = "True", Reason = reason, Message = message };

    public static Condition False(string type, string reason, string message) =>
        new() { Type = type, Status = "False", Reason = reason, Message = message };

    public static Condition Unknown(string type, string reason, string message) =>
        new() { Type = type, Status = "Unknown", Reason = reason, Message = message };
}
