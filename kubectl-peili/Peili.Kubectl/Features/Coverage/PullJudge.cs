using Peili.AgentApi.Reports.Coverage;
using Peili.Delivery;
using Peili.Kubectl.Common.Workloads;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>Follows one pull of a pod on a group of nodes: through admission, kubelet, the agent, the grant and the copies.</summary>
internal static class PullJudge
{
    /// <param name="workload">The pod.</param>
    /// <param name="use">One of its images.</param>
    /// <param name="nodes">The nodes.</param>
    /// <param name="copies">The result of their agents; null if none answered.</param>
    public static CoverageFinding Judge(Workload workload, ImageUse use, NodeGroup nodes, ImageCopies? copies)
    {
        if (nodes.AgentSet is not { } agentSet)
        {
            return CoverageFinding.OfNodes(nodes);
        }

        var ofImage = OfImage(workload, use, agentSet, nodes, copies);
        if (workload.Evidence == PodEvidence.Template)
        {
            ofImage = new CoverageFinding(
                CoverageVerdict.Unknown,
                $"admission may change the pod, whose template alone is {ofImage.Verdict}. The dry run was refused: {workload.Refusal}",
                "Run the command as a user who may create pods in the namespace, or repair what the API server names.");
        }

        if (ofImage.Verdict >= CoverageVerdict.Unknown)
        {
            return ofImage;
        }

        return nodes.Health switch
        {
            AgentHealth.Unconfirmed => CoverageFinding.OfUnconfirmedAgents(nodes),
            AgentHealth.PartlyConnected => CoverageFinding.OfPartlyConnected(nodes),
            _ => ofImage,
        };
    }

    private static CoverageFinding OfImage(Workload workload, ImageUse use, AgentSet agentSet, NodeGroup nodes, ImageCopies? copies)
    {
        if (use.PullPolicy == "Never")
        {
            // The operator runs only on nodes to which its image was copied.
            return OwnImages.IsOwn(use.Image) ? new CoverageFinding(CoverageVerdict.Safe) : CoverageFinding.NeverPulled;
        }

        if (copies is null)
        {
            return CoverageFinding.OfSilentAgents(agentSet);
        }

        if (workload.Kind == CoveragePlan.SandboxKind && copies.Obstacle == PullObstacle.PlatformNotBuilt)
        {
            return CoverageFinding.OfForeignSandbox(nodes.Platform);
        }

        var ofCopies = CoverageFinding.Of(copies, agentSet.Mirror, nodes);
        return OfGrant(workload, copies.Grant, agentSet) is { } ofGrant && ofCopies.Verdict <= CoverageVerdict.Unknown ? ofGrant : ofCopies;
    }

    /// <summary>The plugin reads no Secrets. A pod that has started is the evidence that the registry accepted the pull secret.</summary>
    private static CoverageFinding? OfGrant(Workload workload, ImageGrant? grant, AgentSet agentSet) => grant switch
    {
        ImageGrant.None => new(
            CoverageVerdict.RefusedByPolicy, "privateImages is Verified, and its repository has no grant",
            "Pull it once while the registry is up. "
            + $"If every pod may use it, add it to spec.publicImages of RegistryMirror {agentSet.Mirror}."),
        ImageGrant.Credentials when !workload.HasPullSecrets => new(
            CoverageVerdict.RefusedByPolicy, "its grant is for certain credentials, and the pod has no pull secret",
            "Give the pod or its service account the pull secret."),
        ImageGrant.Credentials when workload.PulledBy is null => new(
            CoverageVerdict.Unknown, "its grant is for certain credentials, and no pod shows that the workload has these",
            "Check that its pull secrets exist and are valid. Then start a new pod of the workload while the registry is up."),
        _ => null,
    };
}
