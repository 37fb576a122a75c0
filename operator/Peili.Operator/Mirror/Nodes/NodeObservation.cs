using Peili.AgentApi;
using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Mirror.Nodes;

/// <summary>Everything that tells how mirroring stands on a node.</summary>
/// <param name="Node">The node.</param>
/// <param name="Assignment">Which RegistryMirror has it.</param>
/// <param name="Report">What its agent answered; null before it was asked.</param>
/// <param name="Member">How the other agents see it; null when they do not.</param>
/// <param name="IsOnlyAgent">True if its agent has no peer, and no other node's agent runs.</param>
/// <param name="Pod">The agent's pod; null where there is none.</param>
/// <param name="Enforce">The level of Pod Security of the namespace; empty for none.</param>
internal sealed record NodeObservation(
    Node Node, NodeAssignment Assignment, AgentReport? Report, Member? Member, bool IsOnlyAgent, Pod? Pod, string Enforce)
{
    /// <summary>True if a remediation has edited containerd's files, and has left the restart to the administrator.</summary>
    public bool IsRestartDeferred { get; init; }

    /// <summary>The limits of its RegistryMirror.</summary>
    public KeepLayersSpec KeepLayers { get; init; } = new();
}
