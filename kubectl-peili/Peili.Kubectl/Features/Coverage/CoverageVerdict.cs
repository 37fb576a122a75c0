namespace Peili.Kubectl.Features.Coverage;

/// <summary>The prediction for an image or a workload on an empty node in an outage. Higher values are worse.</summary>
internal enum CoverageVerdict
{
    /// <summary>It starts, and every part is on two nodes or more.</summary>
    Safe,

    /// <summary>It starts, but a part is on only one node, or on fewer than two that stay.</summary>
    OneCopy,

    /// <summary>The agents could not determine it.</summary>
    Unknown,

    /// <summary>It fails, because no node has the image or a part of it.</summary>
    Incomplete,

    /// <summary>It fails, because a policy forbids the pull.</summary>
    RefusedByPolicy,

    /// <summary>It fails, because the node does not ask its peers for this image.</summary>
    NotMirrored,
}
