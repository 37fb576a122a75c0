using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>Observed state of a RegistryMirror.</summary>
public sealed record RegistryMirrorStatus
{
    /// <summary>Generation of the spec that this status was computed for; -1 before the first reconcile.</summary>
    [Range(-1, RangeAttribute.SafeInteger)]
    public long? ObservedGeneration { get; init; }

    /// <summary>
    /// Conditions of the RegistryMirror. Ready: the spec is accepted and the agents are rolled out. Stalled: the spec is invalid and must be edited. Progressing: a change is being
    /// rolled out. Degraded: something is wrong; the message describes it. Conflicted: another RegistryMirror owns nodes that this one selects. PodSecurityReady: the namespace
    /// admits agents. UpstreamAvailable: no node reports an outage of an upstream registry. At most 16.
    /// </summary>
    [Items(16, Keys = ["type"])]
    public IReadOnlyList<Condition> Conditions { get; init => field = Bounded.List(value, 16); } = [];

    /// <summary>Image of the agents: spec.agent.image, or else the operator's default. At most 512 characters.</summary>
    [Length(512)]
    public string AgentImage { get; init => field = Bounded.Text(value, 512); } = "";

    /// <summary>Images for new nodes. Set only with spec.bootstrap.address.</summary>
    public BootstrapStatus? Bootstrap { get; init; }

    /// <summary>Number of selected nodes by state.</summary>
    public NodeCounts Nodes { get; init => field = value ?? new NodeCounts(); } = new();

    /// <summary>
    /// The newest node, if the operator's current leader saw it register without the startup taint while mirroring was on.
    /// At most 253 characters.
    /// </summary>
    [Length(253)]
    public string NodeWithoutStartupTaint { get; init => field = Bounded.Text(value, 253); } = "";

    /// <summary>Selected nodes by flavor and verdict, with the remedy. At most 64.</summary>
    [Items(64, Keys = ["name", "verdict"])]
    public IReadOnlyList<FlavorStatus> Flavors { get; init => field = Bounded.List(value, 64); } = [];

    /// <summary>Upstream registries that are down, the one with the most nodes first. At most 32.</summary>
    [Items(32, Keys = ["host"])]
    public IReadOnlyList<RegistryOutage> Outages { get; init => field = Bounded.List(value, 32); } = [];

    /// <summary>
    /// Registries that fail, but from which no node has an image, as when a pod has a mistyped name. They raise no alert. At most 32.
    /// </summary>
    [Items(32, Keys = ["host"])]
    public IReadOnlyList<RegistryOutage> OutagesWithoutImages { get; init => field = Bounded.List(value, 32); } = [];

    /// <summary>Pod Security of the operator's namespace.</summary>
    public PodSecurityStatus? PodSecurity { get; init; }
}
