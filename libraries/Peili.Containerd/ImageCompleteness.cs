namespace Peili.Containerd;

/// <summary>How much of an image a node has for one platform. Higher values are better sources.</summary>
public enum ImageCompleteness
{
    /// <summary>The node has no manifest for the platform.</summary>
    OtherPlatform,

    /// <summary>The node has the platform's manifest, but lacks its config or a layer.</summary>
    Partial,

    /// <summary>The node could not read its content store.</summary>
    Unknown,

    /// <summary>The node has the platform's manifest, config and layers.</summary>
    Complete,
}
