namespace Peili.Oci;

/// <summary>A manifest at the end of an <see cref="ImageWalk"/>.</summary>
/// <param name="Step">Its descriptor, and the indexes above it.</param>
/// <param name="Document">Its config and layers.</param>
public sealed record ImageManifest(WalkStep Step, ManifestDocument Document)
{
    /// <summary>Returns true if a node can use this manifest, which a walk for that node's platform has found.</summary>
    public bool Fits(Platform node, ImageConfig config)
    {
        // containerd believes the index. An artifact's config names no platform, and fits every node.
        if (Step.Platform is not null || config.Platform is null)
        {
            return true;
        }

        // containerd pulls any variant of a manifest that no index describes, except that containerd 2 refuses one inside of an index.
        return config.Platform.Os == node.Os && config.Platform.Architecture == node.Architecture;
    }
}
