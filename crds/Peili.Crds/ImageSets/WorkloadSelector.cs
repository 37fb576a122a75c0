using Peili.Crds.Schema;
using Peili.Kubernetes.Models;

namespace Peili.Crds;

/// <summary>Selects workloads by kind, namespace and labels. An empty selector selects all of them.</summary>
public sealed record WorkloadSelector
{
    /// <summary>Kinds of the workloads: Deployment, StatefulSet, DaemonSet or CronJob. If unset, all are selected. At most 4.</summary>
    [Items(4, Unique = true)]
    public IReadOnlyList<WorkloadKind> Kinds { get; init => field = value ?? []; } = [];

    /// <summary>Namespaces of the workloads. If unset, every namespace is selected. At most 256.</summary>
    [Items(256, Unique = true)]
    [Length(63, Min = 1)]
    [Pattern(Patterns.ShortName, Patterns.NamespaceMessage)]
    public IReadOnlyList<string> Namespaces { get; init => field = value ?? []; } = [];

    /// <summary>Labels that a workload must have in its own metadata, not in its pod template. At most 32.</summary>
    [Properties(32)]
    [Length(63)]
    [Pattern(Patterns.LabelValue, Patterns.LabelValueMessage)]
    [Rule("self.all(name, name.size() <= 317 && name.matches(r'" + Patterns.LabelKey + "'))", Patterns.LabelKeyMessage)]
    public IReadOnlyDictionary<string, string> MatchLabels { get; init => field = value ?? new Dictionary<string, string>(); } =
        new Dictionary<string, string>();

    /// <summary>Expressions that the labels of a workload must match, in addition to matchLabels. At most 16.</summary>
    [Items(16)]
    public IReadOnlyList<NodeExpression> MatchExpressions { get; init => field = value ?? []; } = [];

    /// <summary>Returns true if workloads of a kind can be selected.</summary>
    public bool Includes(WorkloadKind kind) => Kinds.Count == 0 || Kinds.Contains(kind);

    /// <summary>Returns true if the namespace and the labels of a workload match.</summary>
    public bool Matches(ObjectMeta workload)
    {
        ArgumentNullException.ThrowIfNull(workload);
        return (Namespaces.Count == 0 || Namespaces.Contains(workload.Namespace, StringComparer.Ordinal))
            && NodeSelection.Selects(MatchLabels, MatchExpressions, workload.Labels);
    }
}
