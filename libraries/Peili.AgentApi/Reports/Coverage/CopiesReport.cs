namespace Peili.AgentApi.Reports.Coverage;

/// <summary>The response of <c>/copies</c>.</summary>
/// <param name="SandboxImage">The sandbox image of this node's containerd; null if it is unknown.</param>
/// <param name="Images">One entry for each image of the request.</param>
internal sealed record CopiesReport(string? SandboxImage, IReadOnlyList<ImageCopies> Images);
