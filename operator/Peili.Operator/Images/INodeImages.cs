using Peili.AgentApi;

namespace Peili.Operator.Images;

/// <summary>What the agents have reported about the images of ImageSets.</summary>
internal interface INodeImages
{
    /// <summary>Whether agents were told to watch an image of this name.</summary>
    bool IsWatched(string image);

    /// <summary>Whether a node has reported on the images that are watched now.</summary>
    bool IsKnown(string node);

    /// <summary>Whether the agent of a node responds.</summary>
    bool IsReachable(string node);

    /// <summary>The time of a node's last report.</summary>
    DateTimeOffset SeenAt(string node);

    /// <summary>The digest of an image on a node; empty if the image is not there, or nothing is known.</summary>
    ReadOnlySpan<byte> DigestOf(string node, string image);

    /// <summary>The digest of an image on most of the nodes that have it, those about to go included; null if none has it.</summary>
    string? MostHeld(string image);

    /// <summary>The compressed size of an image on a node in bytes; 0 if it is not there.</summary>
    long SizeOf(string node, string image);

    /// <summary>The state of an image's layers on a node. Agents before 0.3.0 report none, and count as complete.</summary>
    LayerState LayersOf(string node, string image);
}
