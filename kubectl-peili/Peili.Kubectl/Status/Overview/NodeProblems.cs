using Peili.Crds;
using Peili.Kubectl.Common;
using Peili.Kubectl.Common.Api;
using Peili.Kubectl.Status.Nodes;
using Peili.Terminal;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Describes the nodes that do not mirror, once for all that share a cause.</summary>
internal sealed class NodeProblems(string inNamespace, IReadOnlyList<RegistryMirror> mirrors, AgentStartup startup)
{
    private const int MaxNames = 5;

    public IEnumerable<Problem> Find(IEnumerable<NodeMirrorStatus> nodes)
    {
        var isWaiting = nodes.Where(node => !NodeRow.IsReady(node)).OrderBy(node => node.Key.Name, StringComparer.Ordinal)
            .ToLookup(node => node.Status?.Verdict != Verdict.Unsupported && startup.IsWaiting(node));
        var awaitsRepair = isWaiting[false].ToLookup(AwaitsRepair);
        var groups = awaitsRepair[false].GroupBy(node => (
            node.Status?.Verdict,
            NodeRow.ReadyOf(node)?.Reason,
            Cause: CauseOf(node),
            Steps: NodeRow.StepsOf(node),
            Offer: RemediationOffer.For(node, mirrors),
            InspectingMirror: AdviseTurningOn(node) is null ? null : node.Status?.Mirror));
        foreach (var group in groups.OrderByDescending(group => group.Count()))
        {
            yield return Describe([.. group], group.Key.Offer);
        }

        if (awaitsRepair.Contains(true))
        {
            yield return Problem.Waiting(true, $"The operator is repairing containerd on {NamesOf(awaitsRepair[true])}, one at a time.");
        }

        if (isWaiting.Contains(true))
        {
            yield return Problem.Waiting(true, $"Agents are starting or connecting on {NamesOf(isWaiting[true])}.");
        }
    }

    private static string NamesOf(IEnumerable<NodeMirrorStatus> nodes) => NameList.Join([.. nodes.Select(node => node.Key.Name)], MaxNames);

    /// <summary>Returns true if a remediation is running, none has failed, and it can repair this node too.</summary>
    private bool AwaitsRepair(NodeMirrorStatus node) =>
        NodeRow.PlanOf(node) is not null
        && startup.MirrorOf(node) is { Status.Conditions: { } conditions } mirror
        && conditions.Any(one => one is { Type: "Progressing", Reason: "Remediating" })
        && !conditions.Any(one => one is { Type: "Degraded", Status: "True" })
        && RemediationOffer.For(node, [mirror with { Spec = new RegistryMirrorSpec() }]) is not null;

    /// <summary>Messages about the network have times and addresses, so they differ even if the cause is the same.</summary>
    private string? CauseOf(NodeMirrorStatus node) => NodeRow.ReadyOf(node) switch
    {
        { Reason: "NotAsked" or "NotStarted" or "Unreachable" or "UdpBlocked" } => startup.PodsOf(node).FirstOrDefault()?.Trouble,
        var ready => ready?.Message,
    };

    private Problem Describe(NodeMirrorStatus[] nodes, string? offer)
    {
        var first = nodes[0];
        var reason = NodeRow.ReadyOf(first)?.Reason ?? "NotSeenYet";
        var message = $" {NodeRow.Explain(first)}".TrimEnd();
        var subject = nodes.Length == 1 ? $"Node {first.Key.Name} does" : $"{nodes.Length} nodes do";
        var names = nodes.Length == 1 ? "" : $" ({NamesOf(nodes)})";
        if (NodeRow.AwaitsRestart(first))
        {
            return new(false, $"{subject} not mirror yet{names}.{message}", "");
        }

        if (first.Status?.Verdict == Verdict.Unsupported)
        {
            return new(false, $"{subject} not support mirroring{names}.{message}", "");
        }

        if (startup.PodsOf(first).FirstOrDefault(PodStartup.CannotPull) is { } unpulled)
        {
            var text = $"{subject} not mirror{names}, because pod {unpulled.Key.Name} cannot pull its image. {unpulled.Trouble}";
            return new(true, text, PullAdvice.ForAgents(startup.MirrorOf(first), inNamespace));
        }

        // Beside k3s' embedded registry, the agent serves pulls all the same.
        var state = reason == nameof(Flavors.Finding.EmbeddedRegistry) ? "mirror, but beside another mirror" : "not mirror";
        var fault = $"{subject} {state}{names}, {reason}.{message}";
        if (offer is not null)
        {
            return new(true, $"{fault}\nDo that by hand, or leave the repair to Peili with the command below. {RemediationOffer.Explanation}", offer);
        }

        if (reason == "HostsNotWritten")
        {
            return DescribeInspected(nodes);
        }

        if (nodes.All(node => startup.PodsOf(node).Any(pod => pod.IsOnLostNode)))
        {
            return new(true, $"{fault} {NodeRow.NotReadyInKubernetes}", $"kubectl describe node {first.Key.Name}");
        }

        var check = $"kubectl peili check {first.Key.Name}";
        var hasSteps = message.Contains('\n', StringComparison.Ordinal);
        return new(true, fault, hasSteps ? $"Follow the steps above in their order. Then run: {check}" : check);
    }

    private Problem DescribeInspected(NodeMirrorStatus[] nodes)
    {
        if (AdviseTurningOn(nodes[0]) is { } turnOn)
        {
            var state = NodeRow.IsInspected(nodes[0]) ? "Ready to mirror" : "No verdict yet";
            string[] mirroring = [.. mirrors.Where(mirror => mirror.Spec.Mode == MirrorMode.Mirror).Select(mirror => mirror.Key.Name)];
            var mode = mirroring.Length == 0
                ? "The agents only report, because the mode is Inspect."
                : $"RegistryMirror {nodes[0].Status!.Mirror} has the mode Inspect, but these mirror: {NameList.Join(mirroring, MaxNames)}.";
            return new(false, $"{mode} {state}: {NamesOf(nodes)}.", turnOn);
        }

        var text = $"The mode Mirror has not reached {NamesOf(nodes)} yet.";
        var isRollingOut = startup.IsStarting(nodes[0]) || (startup.MirrorOf(nodes[0]) is { } mirror && AgentStartup.IsRollingOut(mirror));
        return isRollingOut ? Problem.Waiting(false, text) : new(false, text, "");
    }

    private string? AdviseTurningOn(NodeMirrorStatus node) =>
        startup.MirrorOf(node) is { Spec.Mode: MirrorMode.Inspect } mirror && NodeRow.ReadyOf(node)?.Reason == "HostsNotWritten"
            ? MirrorAdvice.TurnOn(mirror, inNamespace)
            : null;
}
