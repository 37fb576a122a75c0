using System.Security.Cryptography;
using Peili.Containerd;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.Layers;

/// <summary>Fetches whole blobs that no pull waits for, from one holder after the other.</summary>
internal sealed partial class PeerBlobs(
    ContainerdClient containerd,
    PeerOpener peers,
    PeerHealth health,
    PeerClient client,
    TransferStatistics statistics,
    TimeProvider time,
    ILogger<PeerBlobs> logger)
{
    private static readonly TimeSpan s_stall = TimeSpan.FromSeconds(30);

    /// <summary>Writes a layer into containerd's content store.</summary>
    /// <param name="image">The image of the layer.</param>
    /// <param name="layer">The layer.</param>
    /// <param name="lease">The lease that holds it; null if a label does.</param>
    /// <param name="cancellationToken">Cancels the transfer.</param>
    /// <returns>The peer that sent it; null if none did.</returns>
    /// <exception cref="Grpc.Core.RpcException">containerd does not respond.</exception>
    public async Task<Peer?> StoreAsync(ContentRequest image, Descriptor layer, string? lease, CancellationToken cancellationToken)
    {
        var owner = lease is null ? null : new LeasedWrite(lease, RegistryName.WithoutPort(image.Registry!), image.Path.Repository);
        var sender = await FetchAsync(image, ContentKind.Blob, layer.Digest, WriteAsync, cancellationToken);
        if (sender is not null)
        {
            statistics.Registries.Of(image.Registry).Add(TransferSource.Peer, layer.Size);
        }

        return sender;

        Task WriteAsync(Stream body, long length) => length == layer.Size
            ? containerd.WriteContentAsync(layer, body, s_stall, cancellationToken, owner)
            : throw new IOException($"it has {length} bytes, not {layer.Size}");
    }

    /// <summary>Reads and verifies a manifest or config. Returns null if no peer sends it.</summary>
    public async Task<byte[]?> ReadAsync(ContentRequest image, ContentKind kind, Digest digest, CancellationToken cancellationToken)
    {
        byte[] bytes = [];
        return await FetchAsync(image, kind, digest, ReadBodyAsync, cancellationToken) is null ? null : bytes;

        async Task ReadBodyAsync(Stream body, long length)
        {
            bytes = length <= Manifest.MaxLength ? new byte[length] : throw new IOException($"it has over {Manifest.MaxLength} bytes");
            using var stall = new CancellationTokenSource(s_stall, time);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stall.Token, cancellationToken);
            await body.ReadExactlyAsync(bytes, either.Token);
            if (Digest.Of(SHA256.HashData(bytes)) != digest)
            {
                throw new InvalidDataException("it has another digest");
            }
        }
    }

    private async Task<Peer?> FetchAsync(
        ContentRequest image, ContentKind kind, Digest digest, Func<Stream, long, Task> consume, CancellationToken cancellationToken)
    {
        var request = (image with { Path = image.Path with { Kind = kind } }).At(digest);
        foreach (var peer in await peers.LocateAsync(request, cancellationToken))
        {
            using var stall = new CancellationTokenSource(s_stall, time);
            using var opening = CancellationTokenSource.CreateLinkedTokenSource(stall.Token, cancellationToken);
            using var answer = await client.SendAsync(HttpMethod.Get, peer, request, range: null, opening.Token);
            stall.CancelAfter(Timeout.InfiniteTimeSpan);
            if (answer.Outcome != PeerOutcome.Found)
            {
                continue;
            }

            try
            {
                await consume(await answer.OpenBodyAsync(cancellationToken), answer.TotalLength);
                return peer;
            }
            catch (InvalidDataException)
            {
                health.ReportWrongBlob(peer, digest);
            }
            catch (Exception failure) when (failure is IOException or OperationCanceledException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                LogFailed(request.QualifiedName, peer, failure.Message);
            }
        }

        cancellationToken.ThrowIfCancellationRequested();
        return null;
    }

    [LoggerMessage(EventId = 1212, Level = LogLevel.Warning, Message = "Cannot fetch {Content} from {Peer}: {Reason}")]
    private partial void LogFailed(string content, Peer peer, string reason);
}
