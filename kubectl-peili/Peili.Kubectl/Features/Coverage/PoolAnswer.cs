using Peili.AgentApi.Reports.Coverage;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>The results of one pool's agent.</summary>
/// <param name="Images">The results.</param>
/// <param name="SandboxImage">The sandbox image of that agent's node; null if it is unknown.</param>
/// <param name="Error">The reason why no agent answered; otherwise null.</param>
internal sealed record PoolAnswer(IReadOnlyDictionary<ImageQuestion, ImageCopies> Images, string? SandboxImage, string? Error = null);
