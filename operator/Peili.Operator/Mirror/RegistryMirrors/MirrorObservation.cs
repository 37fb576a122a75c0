using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Everything that tells how a RegistryMirror stands.</summary>
/// <param name="Mirror">The RegistryMirror.</param>
/// <param name="Errors">What is wrong with its spec.</param>
/// <param name="Missing">What it refers to and is not there.</param>
/// <param name="Nodes">The nodes that it has or is about to have, with the status of each as far as there is one.</param>
/// <param name="Lost">Nodes that it selects and another one has without a higher priority, with the name of that one.</param>
/// <param name="DaemonSets">Its DaemonSets.</param>
/// <param name="Wanted">How many DaemonSets it should have.</param>
/// <param name="Pods">Its agents' pods.</param>
/// <param name="Leaving">Nodes that still have its agent and should not.</param>
/// <param name="Remediation">What remediation comes to; null where there is none.</param>
/// <param name="Namespace">The operator's namespace.</param>
/// <param name="Enforce">Its level of Pod Security; empty for none.</param>
internal sealed record MirrorObservation(
    RegistryMirror Mirror,
    IReadOnlyList<ValidationError> Errors,
    IReadOnlyCollection<string> Missing,
    IReadOnlyList<(Node Node, Flavors.Flavor Flavor, NodeMirrorStatusStatus? Status)> Nodes,
    IReadOnlyList<(string Node, string Winner)> Lost,
    IReadOnlyList<DaemonSet> DaemonSets,
    int Wanted,
    IReadOnlyList<Pod> Pods,
    IReadOnlyList<string> Leaving,
    RemediationState? Remediation,
    string Namespace,
    string Enforce)
{
    /// <summary>The image that the agents are to run.</summary>
    public string AgentImage { get; init; } = "";

    /// <summary>The loss of containers that has stopped remediation; null for none.</summary>
    public RemediationLoss? Loss { get; init; }

    /// <summary>The settings by which it defeats those of other RegistryMirrors.</summary>
    public PoolComparison OtherPools { get; init; } = new([], []);

    /// <summary>The images for new nodes; null if it serves none.</summary>
    public BootstrapStatus? Bootstrap { get; init; }

    /// <summary>The names of the agents' pods whose image the operator is about to copy to their nodes.</summary>
    public HashSet<string> AwaitingImage { get; init; } = [];

    /// <summary>Writes and pods that the API server refuses; what concerns all nodes comes first.</summary>
    public IReadOnlyList<Refusal> Refused { get; init; } = [];

    /// <summary>Objects whose reconcile keeps failing, each with the cause.</summary>
    public IReadOnlyList<string> Failures { get; init; } = [];

    /// <summary>True if the RegistryMirror itself is one of them, so that its spec is not applied.</summary>
    public bool IsStuck { get; init; }

    /// <summary>Nodes whose startup taint nobody may remove, each with the server's words.</summary>
    public IReadOnlyList<(string Node, string Why)> Tainted { get; init; } = [];

    /// <summary>Its newest node, if that registered without the startup taint; otherwise null.</summary>
    public string? UntaintedNode { get; init; }

    /// <summary>Upstream registries that are down for some of its nodes.</summary>
    public IReadOnlyList<RegistryOutage> Outages { get; init; } = [];

    /// <summary>Those that are left out of <see cref="Outages"/>, because no node has an image from there.</summary>
    public IReadOnlyList<RegistryOutage> OutagesWithoutImages { get; init; } = [];

    /// <summary>True if its agents were asked, and none responds.</summary>
    public bool AreAgentsSilent { get; init; }

    /// <summary>Whether something is refused that all nodes need.</summary>
    public bool IsRefused => Refused.Any(refusal => !refusal.IsOfNodes);
}
