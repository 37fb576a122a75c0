namespace Peili.Operator.Features.LoadedImages.Drains;

/// <summary>Restricts the eviction of a node's guard pod. Higher values are stricter.</summary>
internal enum DrainRule
{
    /// <summary>No PodDisruptionBudget selects the pod.</summary>
    None,

    /// <summary>Other nodes have the same images. One such node can go at a time, so that parallel drains cannot take all copies.</summary>
    OneAtATime,

    /// <summary>The node has the last copy of an image, and another node can take it, or is being replaced.</summary>
    Blocked,
}
