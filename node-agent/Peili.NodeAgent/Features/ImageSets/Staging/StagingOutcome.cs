namespace Peili.NodeAgent.Features.ImageSets.Staging;

/// <summary>The reason why the lease of a wholly or partly staged image ended.</summary>
internal enum StagingOutcome
{
    /// <summary>kubelet pulled the image.</summary>
    Pulled,

    /// <summary>The image left the list without a pull, or the node was released.</summary>
    Unused,

    /// <summary>Its disk space was needed.</summary>
    Evicted,

    /// <summary>A layer did not have its diffID.</summary>
    Failed,
}
