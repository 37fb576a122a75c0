using Peili.AgentApi.Reports.Coverage;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>The prediction for one image of a workload on one platform.</summary>
/// <param name="Image">Its name, as the workload has it.</param>
/// <param name="Containers">The containers and volumes that use it.</param>
/// <param name="Platform">The platform, such as linux/amd64.</param>
/// <param name="Verdict">The worst verdict among the nodes of that platform on which the workload may run.</param>
/// <param name="Digest">The digest that the nodes would resolve it to.</param>
/// <param name="Copies">The nodes that have all of it; null if they were not counted.</param>
/// <param name="IsSample">True if there may be more copies.</param>
/// <param name="Reason">The cause of the verdict; null if it is safe.</param>
/// <param name="Remedy">What to do; null if it is safe.</param>
internal sealed record ImageCoverage(
    string Image,
    IReadOnlyList<string> Containers,
    string Platform,
    CoverageVerdict Verdict,
    string? Digest,
    IReadOnlyList<ImageCopy>? Copies,
    bool IsSample,
    string? Reason,
    string? Remedy)
{
    /// <summary>Who would get it; null unless <c>privateImages</c> is <c>Verified</c>.</summary>
    public ImageGrant? Grant { get; init; }
}
