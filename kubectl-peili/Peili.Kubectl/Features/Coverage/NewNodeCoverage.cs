namespace Peili.Kubectl.Features.Coverage;

/// <summary>The prediction for a node that joins in an outage.</summary>
/// <param name="Mirror">Its RegistryMirror.</param>
/// <param name="Flavor">Its flavor.</param>
/// <param name="Platform">Its platform.</param>
/// <param name="HasBootstrap">True if <c>spec.bootstrap.address</c> is set. Only then does the verdict count for the exit status.</param>
/// <param name="Verdict">The worst verdict of all images on which its start depends.</param>
/// <param name="Reason">The cause of the verdict; null if it is safe.</param>
/// <param name="Remedy">What to do; null if it is safe.</param>
internal sealed record NewNodeCoverage(
    string Mirror, string Flavor, string Platform, bool HasBootstrap, CoverageVerdict Verdict, string? Reason, string? Remedy);
