using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>How many streams of a blob each holder sends to this node. Clients that fetch parts of one blob side by side ask for them separately; here they share one plan.</summary>
internal sealed class OpenStreams
{
    private readonly Lock _lock = new();
    private readonly Dictionary<(Digest Blob, Peer Holder), int> _streams = [];

    public int Of(Digest blob, Peer holder)
    {
        lock (_lock)
        {
            return _streams.GetValueOrDefault((blob, holder));
        }
    }

    public void Add(Digest blob, Peer holder, int count)
    {
        lock (_lock)
        {
            if ((_streams[(blob, holder)] = _streams.GetValueOrDefault((blob, holder)) + count) == 0)
            {
                _streams.Remove((blob, holder));
            }
        }
    }
}
