using System.Collections.Concurrent;
using Peili.AgentApi;

namespace Peili.Operator.Agents;

/// <summary>A watched image that a node has.</summary>
/// <param name="Position">Its position in the list of watched images that the agent had.</param>
/// <param name="Digest">The digest that its reference stands for on the node.</param>
/// <param name="Size">Its compressed size in bytes.</param>
/// <param name="Layers">The state of its layers. Agents before 0.3.0 report none, and count as complete.</param>
internal sealed record HeldImage(int Position, string Digest, long Size, LayerState Layers)
{
    private const int DigestLength = 32;
    private const int MaxShared = 16_384;

    /// <summary>Most nodes report the same about an image, so they share one object.</summary>
    private static readonly ConcurrentDictionary<HeldImage, HeldImage> s_shared = new();

    /// <summary>
    /// Takes the images out of a reply, ordered by position. A reply has 44 bytes for every watched image, present or not: 440 MB for
    /// 5,000 nodes and 2,000 images.
    /// </summary>
    public static HeldImage[] Extract(StatusReply reply)
    {
        var held = new List<HeldImage>();
        for (var position = 0; position < reply.WatchedDigests.Length / DigestLength; position++)
        {
            var digest = reply.WatchedDigests.Span.Slice(position * DigestLength, DigestLength);
            if (digest.ContainsAnyExcept((byte)0))
            {
                held.Add(Share(new HeldImage(
                    position,
                    $"sha256:{Convert.ToHexStringLower(digest)}",
                    reply.WatchedSizes.ElementAtOrDefault(position),
                    reply.WatchedLayers.ElementAtOrDefault(position))));
            }
        }

        reply.WatchedDigests = Google.Protobuf.ByteString.Empty;
        reply.WatchedSizes.Clear();
        reply.WatchedLayers.Clear();
        (reply.WatchedSizes.Capacity, reply.WatchedLayers.Capacity) = (0, 0);
        return [.. held];
    }

    private static HeldImage Share(HeldImage image)
    {
        if (!s_shared.ContainsKey(image) && s_shared.Count >= MaxShared)
        {
            s_shared.Clear();
        }

        return s_shared.GetOrAdd(image, image);
    }
}
