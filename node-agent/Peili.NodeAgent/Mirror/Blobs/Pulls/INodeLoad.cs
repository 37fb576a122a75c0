namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>How short of CPU this node is.</summary>
internal interface INodeLoad
{
    /// <summary>The factor by which a pull's timeouts grow, from 1 for a node with CPU to spare to 8.</summary>
    double Slowdown { get; }
}
