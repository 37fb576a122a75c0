using System.Text.Json;
using Peili.Crds;
using Peili.Crds.BuiltIn;

namespace Peili.Kubectl.Common.Workloads;

/// <summary>The scheduler's hard rules for the nodes of a pod: name, selector, required node affinity and tolerations.</summary>
internal sealed record Placement(
    string? NodeName, IReadOnlyDictionary<string, string>? NodeSelector, Affinity? Affinity, IReadOnlyList<Toleration>? Tolerations)
{
    /// <summary>Fits every node.</summary>
    public static Placement Anywhere { get; } = new(null, null, null, [new Toleration { Operator = "Exists" }]);

    /// <summary>The rules of a template, or of a pod that is not scheduled yet.</summary>
    public static Placement Of(WorkloadSpec spec) => new(spec.NodeName, spec.NodeSelector, spec.Affinity, spec.Tolerations);

    /// <summary>A real pod's node name is the scheduler's choice, not a rule.</summary>
    public static Placement OfPod(WorkloadSpec spec) => Of(spec) with { NodeName = null };

    /// <summary>Adds the tolerations with which the pods of a DaemonSet are scheduled on cordoned nodes, and under pressure.</summary>
    public Placement ForDaemonSet()
    {
        string[] states = ["unschedulable", "disk-pressure", "memory-pressure", "pid-pressure"];
        var added = states.Select(state => new Toleration { Key = $"node.kubernetes.io/{state}", Operator = "Exists" });
        return this with { Tolerations = [.. Tolerations ?? [], .. added] };
    }

    /// <summary>Returns a text that equal placements share.</summary>
    public string ToKey() => JsonSerializer.Serialize(this, WorkloadJson.Default.Placement);

    /// <summary>Returns true if a pod may run on a node. Taints of temporary states do not count.</summary>
    public bool Fits(Node node) =>
        (NodeName is { Length: > 0 } ? NodeName == node.Name : node.Taints.All(taint => IsTemporary(taint) || Tolerates(taint)))
        && Matches(
            requirement => requirement.Matches(node.Metadata.Labels?.GetValueOrDefault(requirement.Key ?? "")),
            requirement => requirement.Matches(node.Name));

    /// <summary>Returns true if a taint of a temporary state keeps new pods off a node, as while it is cordoned or starts.</summary>
    public bool IsKeptOff(Node node) =>
        NodeName is not { Length: > 0 } && node.Taints.Any(taint => taint.Effect != "PreferNoSchedule" && !Tolerates(taint));

    /// <summary>Returns true if a pod may run on some Linux node of an architecture.</summary>
    public bool FitsLinux(string architecture) => Matches(
        requirement => requirement.Key switch
        {
            "kubernetes.io/arch" or "beta.kubernetes.io/arch" => requirement.Matches(architecture),
            "kubernetes.io/os" or "beta.kubernetes.io/os" => requirement.Matches("linux"),
            _ => true,
        },
        _ => true);

    private static bool IsTemporary(Taint taint) =>
        taint.Effect == "PreferNoSchedule" || Node.IsStartupTaint(taint, further: null)
        || taint.Key.StartsWith("node.kubernetes.io/", StringComparison.Ordinal)
        || taint.Key.StartsWith("node.cloudprovider.kubernetes.io/", StringComparison.Ordinal);

    private bool Tolerates(Taint taint) => Tolerations?.Any(toleration =>
        (string.IsNullOrEmpty(toleration.Effect) || toleration.Effect == taint.Effect)
        && (string.IsNullOrEmpty(toleration.Key) || toleration.Key == taint.Key)
        && (toleration.Operator is not (null or "" or "Equal") || (toleration.Value ?? "") == (taint.Value ?? ""))) == true;

    /// <summary>One term must match, and an empty term matches no node.</summary>
    private bool Matches(Func<Affinity.Requirement, bool> label, Func<Affinity.Requirement, bool> field) =>
        NodeSelector?.All(entry => label(new Affinity.Requirement(entry.Key, "In", [entry.Value]))) != false
        && Affinity?.NodeAffinity?.RequiredDuringSchedulingIgnoredDuringExecution?.NodeSelectorTerms?.Any(term =>
            (term.MatchExpressions?.Count > 0 || term.MatchFields?.Count > 0)
            && term.MatchExpressions?.All(label) != false && term.MatchFields?.All(field) != false) != false;
}
