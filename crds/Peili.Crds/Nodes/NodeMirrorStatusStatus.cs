using System.Text.Json.Serialization;
using Peili.Crds.Schema;
using Peili.Kubernetes.Models;
using Peili.Kubernetes.Serialization;

namespace Peili.Crds;

/// <summary>Observed state of a node.</summary>
public sealed record NodeMirrorStatusStatus
{
    /// <summary>Name of the RegistryMirror that owns the node.</summary>
    [Length(253)]
    public string Mirror { get; init => field = Bounded.Text(value, 253); } = "";

    /// <summary>Flavor of the node, such as <c>k3s</c>. It determines the paths of containerd.</summary>
    [Length(63)]
    public string Flavor { get; init => field = Bounded.Text(value, 63); } = "";

    /// <summary>Version of the node's containerd, such as <c>2.3.4</c>. Empty if unknown.</summary>
    [Length(64)]
    public string ContainerdVersion { get; init => field = Bounded.Text(value, 64); } = "";

    /// <summary>
    /// Whether the node supports mirroring. Compatible: it pulls from peers. NeedsConfiguration: it does so after the remedies in findings. Unsupported: it cannot. Unknown: it was
    /// not checked yet.
    /// </summary>
    public Verdict Verdict { get; init; }

    /// <summary>Problems between containerd and the agent, the most severe first. At most 64.</summary>
    [Items(64)]
    public IReadOnlyList<NodeFinding> Findings { get; init => field = Bounded.List(value, 64); } = [];

    /// <summary>Whether the remedies in findings include a restart of containerd. Unset if the verdict is Unknown or Unsupported.</summary>
    public bool? RestartRequired { get; init; }

    /// <summary>Changes that the agent would make in the mode Mirror. Set only in the mode Inspect. At most 32.</summary>
    [Items(32)]
    [Length(512)]
    public IReadOnlyList<string> PendingChanges
    {
        get;
        init => field = [.. Bounded.List(value, 32).Select(change => Bounded.Text(change, 512))];
    } = [];

    /// <summary>The first of pendingChanges and the number of the others, for the column PENDING.</summary>
    [Length(600)]
    public string PendingSummary { get; init => field = Bounded.Text(value, 600); } = "";

    /// <summary>State of each mirrored registry on this node. At most 256.</summary>
    [Items(256, Keys = ["host"])]
    public IReadOnlyList<RegistryStatus> Registries { get; init => field = Bounded.List(value, 256); } = [];

    /// <summary>
    /// State of the upstream registries that the agent has tested, those that are down first. Changes are written for 5 nodes a second
    /// at most; <c>status.outages</c> of the RegistryMirror does not wait for that. At most 16.
    /// </summary>
    [Items(16, Keys = ["host"])]
    public IReadOnlyList<UpstreamStatus> Upstreams { get; init => field = Bounded.List(value, 16); } = [];

    /// <summary>Whether the namespace admits the agent pod.</summary>
    public NodePodSecurityStatus? PodSecurity { get; init; }

    /// <summary>State of the agent.</summary>
    public AgentStatus? Agent { get; init; }

    /// <summary>Agents that this agent is connected to, and the content that it announces to them.</summary>
    public OverlayStatus? Overlay { get; init; }

    /// <summary>
    /// What <c>privateImages: Verified</c> allows on this node, updated at least once an hour. Unset if the agent makes no grants.
    /// </summary>
    public GrantsStatus? Grants { get; init; }

    /// <summary>
    /// Bytes since the agent started, rounded. They lag by ten seconds, or by a second for each node of the cluster, up to an hour.
    /// Above 100 nodes, reading them from the agent adds a minute or more.
    /// </summary>
    public ByteCounters? Bytes { get; init; }

    /// <summary>Bytes of the layers that the agent keeps although containerd would discard them, rounded, as a string of digits.</summary>
    [Length(20)]
    [Pattern(Patterns.DecimalNumber, Patterns.DecimalNumberMessage)]
    [JsonNumberHandling(JsonNumberHandling.AllowReadingFromString | JsonNumberHandling.WriteAsString)]
    public long KeptLayerBytes { get; init; }

    /// <summary>
    /// Requests that the registry port has refused since the agent started, because their client was not containerd and lacked the
    /// agent password. Rounded, and as late as bytes. Unset if there were none.
    /// </summary>
    [Range(0, int.MaxValue)]
    public int? RefusedRequests { get; init; }

    /// <summary>Time at which containerd last received a layer from another node, to the minute. It is updated with other changes of the status, at least once an hour.</summary>
    [JsonConverter(typeof(TimeConverter))]
    public DateTimeOffset? LastMirroredAt { get; init; }

    /// <summary>
    /// Conditions of the node. Ready: the node mirrors images. AgentReachable: the operator reaches the agent. PeersReachable: the agent reaches other agents, and they reach it.
    /// ContainerdCompatible: the configuration of containerd allows mirroring. LayersKept: present, and false, while the disk is too
    /// full to keep the layers that containerd discards. At most 16.
    /// </summary>
    [Items(16, Keys = ["type"])]
    public IReadOnlyList<Condition> Conditions { get; init => field = Bounded.List(value, 16); } = [];
}
