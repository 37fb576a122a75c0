using Peili.Crds;

namespace Peili.Kubectl.Features.Install;

/// <summary>The options of <c>install</c>.</summary>
/// <param name="Version">The version to install.</param>
/// <param name="Registry">The registry and path that has the images; null to copy them from <paramref name="Images"/>.</param>
/// <param name="Images">The folder with their archives.</param>
/// <param name="Mode">The mode of the RegistryMirror <c>default</c>; null to leave it.</param>
/// <param name="Socket">Its socket of containerd; null to leave it.</param>
/// <param name="IsDryRun">True to change nothing.</param>
internal sealed record InstallOptions(string Version, string? Registry, string Images, MirrorMode? Mode, string? Socket, bool IsDryRun)
{
    /// <summary>The keys of further taints that the operator tolerates; null to leave them.</summary>
    public IReadOnlyList<string>? ToleratedTaints { get; init; }

    /// <summary>Further labels of all pods; null to leave them.</summary>
    public IReadOnlyDictionary<string, string>? PodLabels { get; init; }
}
