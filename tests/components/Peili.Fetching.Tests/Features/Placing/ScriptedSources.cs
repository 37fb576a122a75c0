using System.Net;
using Peili.NodeAgent.Features.Bootstrap;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.Fetching.Tests.Features.Placing;

/// <summary>Fake peers and a fake registry. All transfers share one link of 200 Mbit/s.</summary>
internal sealed class ScriptedSources(VirtualClock clock, ScriptedNodeStore store) : IPeerBlobs, IRegistryBlobs
{
    public const double LinkRate = 25e6;

    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(10);

    private readonly HashSet<Digest> _running = [];

    /// <summary>The blobs that peers have, with the bytes of documents.</summary>
    public Dictionary<Digest, byte[]?> OnPeers { get; } = [];

    /// <summary>Every blob that peers were asked to store.</summary>
    public List<Digest> PeerRequests { get; } = [];

    public int RunningTransfers => _running.Count;

    /// <summary>The registry's answer; null while it delivers.</summary>
    public string? RegistryError { get; set; }

    public int RegistryRequests { get; private set; }

    public void Offer(params ScriptedImage[] images)
    {
        foreach (var image in images)
        {
            foreach (var blob in image.Blobs)
            {
                OnPeers[blob.Digest] = image.Documents.GetValueOrDefault(blob.Digest);
            }
        }
    }

    public async Task<Peer?> StoreAsync(
        ContentRequest image, Descriptor layer, string? lease, CancellationToken cancellationToken, Action<int>? onBytes = null)
    {
        PeerRequests.Add(layer.Digest);
        if (!OnPeers.TryGetValue(layer.Digest, out var document))
        {
            return null;
        }

        await TransferAsync(layer, document, cancellationToken);
        return new Peer("peer", new IPEndPoint(IPAddress.Loopback, 1));
    }

    public Task<byte[]?> ReadAsync(
        ContentRequest image, ContentKind kind, Digest digest, CancellationToken cancellationToken, bool isThorough = false) =>
        Task.FromResult(OnPeers.GetValueOrDefault(digest));

    public async Task<string?> StoreAsync(ContentRequest image, Descriptor layer, CancellationToken cancellationToken)
    {
        RegistryRequests++;
        if (RegistryError is null)
        {
            await TransferAsync(layer, document: null, cancellationToken);
        }

        return RegistryError;
    }

    private async Task TransferAsync(Descriptor blob, byte[]? document, CancellationToken cancellationToken)
    {
        if (!_running.Add(blob.Digest))
        {
            throw new IOException("containerd refuses a second writer");
        }

        try
        {
            for (var left = (double)blob.Size; left > 0; left -= LinkRate * s_step.TotalSeconds / _running.Count)
            {
                await clock.DelayAsync(s_step, cancellationToken);
            }

            store.Commit(blob, document);
        }
        finally
        {
            _running.Remove(blob.Digest);
        }
    }
}
