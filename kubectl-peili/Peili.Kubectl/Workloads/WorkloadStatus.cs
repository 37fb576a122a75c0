using Peili.Operator.Resources;

namespace Peili.Kubectl.Workloads;

/// <summary>The part of a status that shows whether a Job has ended.</summary>
internal sealed record WorkloadStatus(IReadOnlyList<PodCondition>? Conditions)
{
    /// <summary>True for a Job that starts no more pods.</summary>
    public bool IsFinished => Conditions?.Any(condition => condition is { Type: "Complete" or "Failed", Status: "True" }) == true;
}
