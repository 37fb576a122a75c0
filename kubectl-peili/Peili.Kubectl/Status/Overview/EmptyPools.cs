using Peili.Crds;

namespace Peili.Kubectl.Status.Overview;

/// <summary>Separates a pool that is scaled to zero from an installation that selects no node at all.</summary>
internal static class EmptyPools
{
    /// <summary>Returns the RegistryMirrors without nodes; none unless another one has nodes.</summary>
    public static IReadOnlyList<RegistryMirror> Find(IReadOnlyList<RegistryMirror> mirrors) =>
        mirrors.Any(mirror => mirror.Status?.Nodes.Selected > 0) ? [.. mirrors.Where(mirror => mirror.Status?.Nodes.Selected == 0)] : [];
}
