namespace Peili.LocalCluster.Images;

/// <summary>An entry of an index, as seen from this machine's platform.</summary>
public enum EntryKind
{
    /// <summary>The image itself, with gzip layers.</summary>
    Gzip,

    /// <summary>The same files in zstd layers, as Podman's <c>--add-compression</c> adds them.</summary>
    Zstd,

    /// <summary>Other files for the same platform.</summary>
    OtherBuild,

    /// <summary>Other files without a platform.</summary>
    NoPlatform,

    /// <summary>Layers that need the feature <c>erofs</c>.</summary>
    Erofs,

    /// <summary>Other files for another architecture.</summary>
    OtherArchitecture,
}
