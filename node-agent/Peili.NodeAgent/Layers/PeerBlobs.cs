using System.Security.Cryptography;
using Peili.Containerd;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Fetching;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Pulls;
using Peili.NodeAgent.Transfers;

namespace Peili.NodeAgent.Layers;

/// <summary>Fetches whole blobs that no client waits for, through the fetch engine.</summary>
internal sealed partial class PeerBlobs(FetchServices services, ILocalContainerd containerd, WrongContent wrong, ILogger<PeerBlobs> logger)
{
    /// <summary>An attempt is repeated only after wrong bytes, and then without their sender.</summary>
    private const int MaxAttempts = 4;

    /// <summary>A write may stand still while <see cref="PeerStream"/> waits for a node, and during its last search.</summary>
    private static readonly TimeSpan s_writeStall = PeerStream.MaxWait + (3 * TransferTiming.OutageSearch);

    /// <summary>Writes a layer into containerd's content store.</summary>
    /// <param name="image">The image of the layer.</param>
    /// <param name="layer">The layer.</param>
    /// <param name="lease">The lease that holds it; null if a label does.</param>
    /// <param name="cancellationToken">Cancels the transfer.</param>
    /// <param name="onBytes">Told of the bytes as they arrive.</param>
    /// <returns>The first peer that sent a part of it; null if the layer was not stored.</returns>
    /// <exception cref="Grpc.Core.RpcException">containerd does not respond.</exception>
    public async Task<Peer?> StoreAsync(
        ContentRequest image, Descriptor layer, string? lease, CancellationToken cancellationToken, Action<int>? onBytes = null)
    {
        var owner = lease is null ? null : new LeasedWrite(lease, RegistryName.WithoutPort(image.Registry!), image.Path.Repository);
        var context = CreateContext(image, ContentKind.Blob, layer.Digest, layer.Size, cancellationToken);
        var sender = await FetchAsync(context, WriteAsync);
        if (sender is not null)
        {
            services.Statistics.Registries.Of(image.Registry).Add(TransferSource.Peer, layer.Size);
        }

        return sender;

        Task WriteAsync(PeerStream body)
        {
            body.OnBytes = onBytes;
            return containerd.WriteContentAsync(layer, body, s_writeStall, owner, cancellationToken);
        }
    }

    /// <summary>Reads and verifies a manifest or config. Returns null if no peer sends it.</summary>
    public async Task<byte[]?> ReadAsync(ContentRequest image, ContentKind kind, Digest digest, CancellationToken cancellationToken)
    {
        byte[] bytes = [];
        var context = CreateContext(image, kind, digest, length: null, cancellationToken);
        return await FetchAsync(context, ReadBodyAsync) is null ? null : bytes;

        async Task ReadBodyAsync(PeerStream body)
        {
            if (body.Length > Manifest.MaxLength)
            {
                throw new IOException($"it has over {Manifest.MaxLength} bytes");
            }

            bytes = new byte[body.Length];
            await body.ReadExactlyAsync(bytes, cancellationToken);
            if (Digest.Of(SHA256.HashData(bytes)) != digest)
            {
                throw new InvalidDataException("it has another digest");
            }
        }
    }

    private FetchContext CreateContext(
        ContentRequest image, ContentKind kind, Digest digest, long? length, CancellationToken cancellationToken)
    {
        var content = (image with { Path = image.Path with { Kind = kind } }).At(digest);
        var pull = services.Pulls.Of(image, isBackground: true);
        return new FetchContext(services, content, pull, cancellationToken) { ExpectedLength = length };
    }

    /// <summary>Returns the first sender; null on failure.</summary>
    /// <param name="context">The fetch.</param>
    /// <param name="consume">Reads all bytes. It throws <see cref="InvalidDataException"/> if they do not have the digest.</param>
    private async Task<Peer?> FetchAsync(FetchContext context, Func<PeerStream, Task> consume)
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            await using var body = await PeerStream.OpenAsync(context);
            context.Aborted.ThrowIfCancellationRequested();
            if (body is null)
            {
                return null;
            }

            try
            {
                await consume(body);
                return body.Senders.First();
            }
            catch (InvalidDataException)
            {
                await wrong.ReportOneOfAsync(body.Senders, context.Content.Digest!.Value).WaitAsync(context.Aborted);
            }
            catch (IOException failure)
            {
                context.Aborted.ThrowIfCancellationRequested();
                LogFailed(context.Content.QualifiedName, body.FirstSource, failure.Message);
                return null;
            }
        }

        return null;
    }

    [LoggerMessage(EventId = 1212, Level = LogLevel.Warning, Message = "Cannot fetch {Content} from {Peer}: {Reason}")]
    private partial void LogFailed(string content, Peer peer, string reason);
}
