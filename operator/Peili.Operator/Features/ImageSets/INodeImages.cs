using Peili.Operator.Cluster.Agents;

namespace Peili.Operator.Features.ImageSets;

/// <summary>What the agents have reported about the images of ImageSets.</summary>
internal interface INodeImages
{
    /// <summary>Whether agents watch an image, and have had the time to report on it. Before, a node might get what it has.</summary>
    bool IsSettled(string image);

    /// <summary>Whether an image is not watched, because all ImageSets together have too many.</summary>
    bool IsLeftOut(string image);

    /// <summary>Whether a node responds and has reported on an image.</summary>
    bool IsKnown(string node, string image);

    /// <summary>Whether the agent of a node responds.</summary>
    bool IsReachable(string node);

    /// <summary>Whether the agent of a node has not responded for longer than a restart takes.</summary>
    bool IsSilent(string node);

    /// <summary>Whether a pull on any node has lately got the registry's "not found" for an image.</summary>
    bool WasNotFound(string image);

    /// <summary>The time of a node's last report.</summary>
    DateTimeOffset SeenAt(string node);

    /// <summary>The platform of a node that has reported.</summary>
    string PlatformOf(string node);

    /// <summary>An image on a node; null if it is not there, or nothing is known.</summary>
    HeldImage? Find(string node, string image);

    /// <summary>The nodes that have an image, also those that no set selects or that are being removed.</summary>
    IReadOnlyList<string> HoldersOf(string image);
}
