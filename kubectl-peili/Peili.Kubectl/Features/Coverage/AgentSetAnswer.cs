using Peili.AgentApi.Reports.Coverage;

namespace Peili.Kubectl.Features.Coverage;

/// <summary>The results of one agent of a DaemonSet.</summary>
/// <param name="Images">The results.</param>
/// <param name="SandboxImage">The sandbox image of that agent's node; null if it is unknown.</param>
/// <param name="Error">The reason why no agent answered; otherwise null.</param>
internal sealed record AgentSetAnswer(IReadOnlyDictionary<ImageQuestion, ImageCopies> Images, string? SandboxImage, string? Error = null);
