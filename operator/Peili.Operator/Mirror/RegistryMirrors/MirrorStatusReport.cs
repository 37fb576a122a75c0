using Peili.Crds;
using Peili.Crds.BuiltIn;
using Peili.Operator.Mirror.Nodes;

namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>Makes the status of a RegistryMirror.</summary>
internal static class MirrorStatusReport
{
    private const int MaxRemedyLength = 4096;

    public static RegistryMirrorStatus Of(MirrorObservation seen, DateTimeOffset now)
    {
        int Count(Verdict verdict) => seen.Nodes.Count(node => VerdictOf(node.Status, node.Flavor) == verdict);
        return new RegistryMirrorStatus
        {
            ObservedGeneration = seen.Mirror.Metadata.Generation,
            AgentImage = seen.AgentImage,
            Bootstrap = seen.Bootstrap,
            Conditions = MirrorConditions.Of(seen, now),
            Nodes = new NodeCounts
            {
                Selected = seen.Nodes.Count,
                Ready = seen.Nodes.Count(node => node.Status?.Conditions.Any(condition => condition is { Type: NodeConditions.Ready, Status: "True" }) == true),
                Compatible = Count(Verdict.Compatible),
                NeedsConfiguration = Count(Verdict.NeedsConfiguration),
                Unsupported = Count(Verdict.Unsupported),
                Unknown = Count(Verdict.Unknown),
            },
            NodeWithoutStartupTaint = seen.UntaintedNode ?? "",
            Flavors =
            [
                .. seen.Nodes.GroupBy(node => (node.Flavor.Name, Verdict: VerdictOf(node.Status, node.Flavor)))
                    .OrderBy(group => group.Key.Name, StringComparer.Ordinal).ThenBy(group => group.Key.Verdict)
                    .Select(group => FlavorOf(group.Key.Name, group.Key.Verdict, [.. group])),
            ],
            Outages = seen.Outages,
            OutagesWithoutImages = seen.OutagesWithoutImages,
            PodSecurity = new PodSecurityStatus { Namespace = seen.Namespace, Enforce = seen.Enforce, Satisfied = seen.Enforce == PodSecurity.Privileged },
        };
    }

    private static FlavorStatus FlavorOf(string name, Verdict verdict, IReadOnlyList<(Crds.BuiltIn.Node Node, Flavors.Flavor Flavor, NodeMirrorStatusStatus? Status)> nodes)
    {
        var status = new FlavorStatus { Name = name, Nodes = nodes.Count, Verdict = verdict };
        if (verdict == Verdict.Compatible)
        {
            return status;
        }

        var plans = nodes.OrderBy(node => node.Node.Name, StringComparer.Ordinal).Select(node => (node.Status?.Findings ?? []).ToPlan())
            .Where(plan => plan.Steps.Count > 0).ToList();
        if (plans.GroupBy(plan => plan.Steps[0].Reason).MaxBy(group => group.Count())?.First() is not { } usual)
        {
            return status;
        }

        // One node's steps can harm another, and so can a part of them.
        var remedy = usual.Instructions;
        if (remedy.Length > MaxRemedyLength || plans.Exists(plan => plan.Instructions != remedy))
        {
            var reasons = plans.SelectMany(plan => plan.Steps).Select(step => step.Reason).Distinct(StringComparer.Ordinal);
            remedy = $"These nodes have {string.Join(", ", reasons)}. kubectl peili status prints the steps of each, "
                + "as does the condition ContainerdCompatible of its NodeMirrorStatus.";
        }

        return status with { Reason = usual.Steps[0].Reason, Message = usual.Summary, Remedy = remedy };
    }

    private static Verdict VerdictOf(NodeMirrorStatusStatus? status, Flavors.Flavor flavor) =>
        flavor.Verdict == Flavors.FlavorVerdict.Unsupported ? Verdict.Unsupported : status?.Verdict ?? Verdict.Unknown;
}
