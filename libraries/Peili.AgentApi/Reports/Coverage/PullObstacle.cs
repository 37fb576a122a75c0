namespace Peili.AgentApi.Reports.Coverage;

/// <summary>The reason why an empty node cannot pull an image from the other nodes in an outage.</summary>
internal enum PullObstacle
{
    /// <summary>The pull would succeed.</summary>
    None,

    /// <summary>The name is not valid, or its digest is not SHA-256.</summary>
    InvalidName,

    /// <summary><c>--registry</c> does not list its registry.</summary>
    RegistryNotMirrored,

    /// <summary>A <c>--filter</c> matches it.</summary>
    Filtered,

    /// <summary>It has a tag, and <c>--resolve-tags</c> is <c>Never</c>.</summary>
    TagNotResolved,

    /// <summary><c>--private-images</c> is <c>Refuse</c>, and it is not listed as public.</summary>
    NotPublic,

    /// <summary>No node has the tag or the digest from this registry and repository.</summary>
    NoHolder,

    /// <summary>The image has no manifest for the platform.</summary>
    PlatformNotBuilt,

    /// <summary>The image has a manifest for the platform, but no node has it.</summary>
    PlatformNotHeld,

    /// <summary>No node has the config or one of the layers.</summary>
    MissingBlobs,

    /// <summary>A part was not found, but not every possible holder was reached.</summary>
    Unsure,
}
