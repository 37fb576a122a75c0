namespace Peili.Kubectl.Features.Coverage;

/// <summary>The output of <c>kubectl peili coverage</c>.</summary>
/// <param name="Workloads">The workloads, and the sandbox image under the kind Sandbox.</param>
/// <param name="Unread">The parts of the cluster that could not be read, with the reason.</param>
/// <param name="Notes">Assumptions and limits of this prediction.</param>
internal sealed record CoverageReport(IReadOnlyList<WorkloadCoverage> Workloads, IReadOnlyList<string> Unread, IReadOnlyList<string> Notes)
{
    /// <summary>Whether a new node could start, for each kind of node.</summary>
    public IReadOnlyList<NewNodeCoverage> NewNodes { get; init; } = [];

    /// <summary>What could keep pods from starting in spite of their verdicts.</summary>
    public IReadOnlyList<string> Warnings { get; init; } = [];

    /// <summary>True if verdicts assume the mode Mirror for nodes that are only inspected.</summary>
    public bool AssumesMirroring { get; init; }
}
