using Peili.Crds;
using Peili.Crds.BuiltIn;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Containers that a node has lost in its remediation. The pod is the record, so deleting it acknowledges the loss.</summary>
/// <param name="Node">The node.</param>
/// <param name="What">The lost containers, as a sentence without its full stop.</param>
internal sealed record RemediationLoss(string Node, string What)
{
    /// <summary>The exit status of <c>peili-agent remediate</c> after a loss.</summary>
    private const int LossExitCode = 3;
    private const int SigkillExitCode = 137;

    /// <summary>Returns the loss that a remediation's pod records; null for none.</summary>
    public static RemediationLoss? Of(Pod pod)
    {
        var node = Remediation.NodeOf(pod);
        var ended = pod.Status?.ContainerStatuses?.Select(container => container.State?.Terminated).FirstOrDefault(end => end is not null);
        if (ended is { ExitCode: LossExitCode })
        {
            // kubelet cannot always read the log.
            var hasReport = ended.Cause.StartsWith("peili-agent: ", StringComparison.Ordinal);
            return new(node, hasReport ? ended.Cause["peili-agent: ".Length..] : "containerd lost running containers in its restart");
        }

        // A pod has a reason of its own if kubelet has ended it, as after an eviction or at its deadline.
        var isItselfLost = string.IsNullOrEmpty(pod.Status?.Reason)
            && ended is { Reason: "Unknown" } or { ExitCode: SigkillExitCode, Reason: not "OOMKilled" };
        return isItselfLost ? new(node, "containerd lost the remediation's own container, so the others were not compared") : null;
    }

    /// <summary>Returns the message of the condition.</summary>
    public string Describe(string inNamespace) => ConditionCommand.Append(
        $"Remediation has stopped after node {Node}: {What}. "
        + $"Check the node's pods (kubectl get pods -A --field-selector spec.nodeName={Node}). Other nodes can lose containers too.",
        $"kubectl -n {inNamespace} delete pod {Remediation.PodNameOf(Node)}");
}
