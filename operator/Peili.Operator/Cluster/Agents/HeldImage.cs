using Peili.AgentApi;
using Peili.Oci;

namespace Peili.Operator.Cluster.Agents;

/// <summary>An image that a node has.</summary>
/// <param name="Name">containerd's name for it. Empty in a <see cref="ListedImage"/>.</param>
/// <param name="Digest">The digest that the name stands for on the node.</param>
/// <param name="Size">Its compressed size in bytes.</param>
/// <param name="Layers">The state of its layers.</param>
internal sealed record HeldImage(string Name, string Digest, long Size, LayerState Layers)
{
    /// <summary>What it lacks of the other entries for its platform. Only an inventory reports that.</summary>
    public EntryGap Gap { get; init; }

    /// <summary>The image of another platform from which the agent has last moved the tag back; empty if there is none.</summary>
    public string ForeignDigest { get; init; } = "";

    public static HeldImage Of(InventoryImage image) => new(image.Name, image.Digest, image.Size, image.Layers)
    {
        ForeignDigest = image.ForeignDigest,
        Gap = image switch
        {
            { LacksFirstEntry: true } => EntryGap.FirstEntry,
            { LacksOtherEntry: true } => EntryGap.OtherEntry,
            _ => EntryGap.None,
        },
    };
}
