using Peili.Kubectl.Common.Workloads;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>The prediction for a workload. Its verdict is the worst of its images.</summary>
internal sealed record WorkloadCoverage(
    string Namespace, string Kind, string Name, CoverageVerdict Verdict, IReadOnlyList<ImageCoverage> Images)
{
    /// <summary>The least certain source of its images; null for the sandbox.</summary>
    public PodEvidence? Evidence { get; init; }
}
