namespace Peili.Operator.Mirror.RegistryMirrors;

/// <summary>How far the remediation of a RegistryMirror's nodes is.</summary>
/// <param name="Running">The node that is being remedied; null for none.</param>
/// <param name="Failed">The nodes whose remediation failed.</param>
/// <param name="Why">Why the first of them failed.</param>
/// <param name="Waiting">How many nodes are still to come.</param>
/// <param name="IsStopped">Whether so many failed that the others wait for somebody to look.</param>
internal sealed record RemediationState(string? Running, IReadOnlyList<string> Failed, string Why, int Waiting, bool IsStopped);
