using Peili.Crds.Schema;

namespace Peili.Crds;

/// <summary>Agents that a node's agent is connected to.</summary>
public sealed record OverlayStatus
{
    /// <summary>Number of agents that this agent knows, including itself.</summary>
    [Range(0, int.MaxValue)]
    public int Members { get; init; }

    /// <summary>Number of agents that respond, including this one. Above 100 nodes, it can be an hour old.</summary>
    [Range(0, int.MaxValue)]
    public int Alive { get; init; }

    /// <summary>Number of agents that did not respond recently but are not considered dead yet.</summary>
    [Range(0, int.MaxValue)]
    public int Suspect { get; init; }

    /// <summary>Number of blobs and tags that this agent announces to others.</summary>
    [Range(0, RangeAttribute.SafeInteger)]
    public long Digests { get; init; }

    /// <summary>Number of images in the node's containerd.</summary>
    [Range(0, RangeAttribute.SafeInteger)]
    public long Images { get; init; }
}
