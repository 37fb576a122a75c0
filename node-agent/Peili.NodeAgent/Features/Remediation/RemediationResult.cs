namespace Peili.NodeAgent.Features.Remediation;

/// <summary>The result of a remediation.</summary>
/// <param name="IsApplied">True if containerd runs with the wanted configuration.</param>
/// <param name="Loss">The containers that a restart has lost, in one line; null for none.</param>
internal sealed record RemediationResult(bool IsApplied, string? Loss);
