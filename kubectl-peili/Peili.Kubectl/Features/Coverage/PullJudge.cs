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
        return ofCopies.Verdict <= CoverageVerdict.Unknown ? GrantJudge.Judge(workload, use, nodes, copies) ?? ofCopies : ofCopies;
    }
}
