using Google.Protobuf;
using Peili.AgentApi;

namespace Peili.Operator.Cluster.Agents;

/// <summary>An image that an agent without an inventory reports, by its position in the list that the agent was sent.</summary>
internal readonly record struct ListedImage(int Position, HeldImage Image)
{
    private const int DigestLength = 32;

    /// <summary>
    /// Takes the images out of a reply. A reply has 44 bytes for every watched image, present or not: 440 MB for 5,000 nodes and
    /// 2,000 images.
    /// </summary>
    public static ListedImage[] Extract(StatusReply reply, ImagePool pool)
    {
        var held = new List<ListedImage>();
        for (var position = 0; position < reply.WatchedDigests.Length / DigestLength; position++)
        {
            var digest = reply.WatchedDigests.Span.Slice(position * DigestLength, DigestLength);
            if (digest.ContainsAnyExcept((byte)0))
            {
                var image = new HeldImage(
                    Name: "",
                    $"sha256:{Convert.ToHexStringLower(digest)}",
                    reply.WatchedSizes.ElementAtOrDefault(position),
                    reply.WatchedLayers.ElementAtOrDefault(position));
                held.Add(new ListedImage(position, pool.Share(image)));
            }
        }

        reply.WatchedDigests = ByteString.Empty;
        reply.WatchedSizes.Clear();
        reply.WatchedSizes.Capacity = 0;
        reply.WatchedLayers.Clear();
        reply.WatchedLayers.Capacity = 0;
        return [.. held];
    }
}
