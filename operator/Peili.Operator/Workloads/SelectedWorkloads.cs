using Peili.Crds;

namespace Peili.Operator.Workloads;

/// <summary>The workloads that an ImageSet selects.</summary>
/// <param name="Items">The workloads of the kinds that could be read.</param>
/// <param name="Problem">The reason why a kind cannot be read; null if all can.</param>
internal sealed record SelectedWorkloads(
    IReadOnlyList<(WorkloadKind Kind, Workload Workload)> Items, (string Reason, string Message)? Problem = null)
{
    public static SelectedWorkloads None { get; } = new([]);
}
