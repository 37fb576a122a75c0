using Peili.AgentApi;

namespace Peili.Operator.Cluster.Agents;

/// <summary>All images of a node.</summary>
/// <param name="Version">The agent's version of them; 0 if the agent has not listed containerd's images yet.</param>
/// <param name="Images">The images.</param>
internal sealed record NodeInventory(ulong Version, HeldImage[] Images)
{
    /// <summary>Takes the inventory out of a reply. Returns null if the agent reports none, and needs the whole list of images.</summary>
    /// <param name="reply">The reply.</param>
    /// <param name="known">The inventory whose version the request had.</param>
    /// <param name="pool">Shares equal images between nodes.</param>
    public static NodeInventory? Extract(StatusReply reply, NodeInventory? known, ImagePool pool)
    {
        var reported = reply.Inventory;
        reply.Inventory = null;
        if (reported is null || reported.TooLarge || reported.Images.Count > AgentMethods.MaxInventoryImages)
        {
            return null;
        }

        // An agent that has just restarted has no list yet, but its node still has the images.
        if (known is not null && (reported.Version == known.Version || reported.Version == 0))
        {
            return known;
        }

        return new NodeInventory(reported.Version, [.. reported.Images.Select(HeldImage.Of).Select(pool.Share)]);
    }
}
