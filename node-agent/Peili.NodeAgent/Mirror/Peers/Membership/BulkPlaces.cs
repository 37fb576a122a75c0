using System.Net;
using System.Runtime.InteropServices;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>
/// Bounds the bulk requests that are handled at once: the bytes of all bodies that are being read, and for each source half of them and some requests, so that one
/// member that sends or reads slowly leaves places for the others.
/// </summary>
internal sealed class BulkPlaces
{
    /// <summary>Of one source: agents have one or two at a time.</summary>
    public const int MaxRequests = 16;

    /// <summary>Of all bodies that are being read: one full view, and many small ones.</summary>
    private const int MaxReading = 2 * BulkEndpoint.MaxLength;

    private readonly Lock _lock = new();
    private readonly Dictionary<IPAddress, Usage> _sources = [];
    private long _reading;

    /// <summary>Takes a place for a request whose body has so many bytes; false when there is none.</summary>
    public bool TryTake(IPAddress source, int length)
    {
        lock (_lock)
        {
            ref var usage = ref CollectionsMarshal.GetValueRefOrAddDefault(_sources, source, out _);
            if (usage.Requests == MaxRequests || usage.Reading + length > BulkEndpoint.MaxLength || _reading + length > MaxReading)
            {
                RemoveIfUnused(source);
                return false;
            }

            usage.Requests++;
            usage.Reading += length;
            _reading += length;
            return true;
        }
    }

    /// <summary>The body has been read, or will not come.</summary>
    public void EndReading(IPAddress source, int length)
    {
        lock (_lock)
        {
            CollectionsMarshal.GetValueRefOrNullRef(_sources, source).Reading -= length;
            _reading -= length;
        }
    }

    /// <summary>The request is over.</summary>
    public void Return(IPAddress source)
    {
        lock (_lock)
        {
            CollectionsMarshal.GetValueRefOrNullRef(_sources, source).Requests--;
            RemoveIfUnused(source);
        }
    }

    private void RemoveIfUnused(IPAddress source)
    {
        if (_sources[source].Requests == 0)
        {
            _sources.Remove(source);
        }
    }

    [StructLayout(LayoutKind.Auto)]
    private struct Usage
    {
        public int Requests;
        public long Reading;
    }
}
