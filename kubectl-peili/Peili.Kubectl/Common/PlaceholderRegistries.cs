namespace Peili.Kubectl.Common;

/// <summary>The hosts in the default names of Peili's images. None of them is a registry, so the plugin never proposes a pull.</summary>
internal static class PlaceholderRegistries
{
    /// <summary>The second is that of 0.9.0 and older, whose imported images stay on the nodes after an upgrade.</summary>
    public static IReadOnlyList<string> All { get; } = ["placeholder.peili.invalid", "peili.dev"];
}
