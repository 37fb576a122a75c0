using System.Security.Cryptography;
using Peili.Containerd.Unpacking;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Blobs.Pulls;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.NodeAgent.Mirror.Peers.Client;

namespace Peili.NodeAgent.Features.Placing;

/// <summary>The fetch engine for the agent's own use: into the content store, into memory, or as a stream.</summary>
internal sealed partial class PeerBlobs(
    FetchServices services, ILocalContainerd containerd, BackgroundSessions sessions, WrongContent wrong, ILogger<PeerBlobs> logger)
    : IPeerBlobs
{
    /// <summary>An attempt is repeated only after wrong bytes, and then without their sender.</summary>
    private const int MaxAttempts = 4;

    /// <summary>A write may stand still while <see cref="PeerStream"/> waits for a node, and during its last search.</summary>
    private static readonly TimeSpan s_writeStall = PeerStream.MaxWait + (3 * TransferTiming.OutageSearch);

    public async Task<Peer?> StoreAsync(
        ContentRequest image, Descriptor layer, string? lease, CancellationToken cancellationToken, Action<int>? onBytes = null)
    {
        var content = PartOf(image, ContentKind.Blob, layer.Digest);
        var pull = services.Pulls.Of(image, isBackground: true);

        // Callers keep asking for absent layers, and each attempt creates an ingest.
        if (pull.FirstHolder.Count == 0 && (await services.Opener.LocateAsync(content, cancellationToken)).Count == 0)
        {
            cancellationToken.ThrowIfCancellationRequested();
            return null;
        }

        var sender = await RetryAsync(content, AttemptAsync, cancellationToken);
        if (sender is not null)
        {
            services.Statistics.Registries.Of(image.Registry).Add(TransferSource.Peer, layer.Size);
        }

        return sender;

        // The ingest exists before the search, as in a pull. Other nodes can then wait here for the first byte.
        async Task<Attempt> AttemptAsync()
        {
            var owner = lease is null ? null : new LeasedWrite(lease, RegistryName.WithoutPort(image.Registry!), image.Path.Repository);
            await using var writer = await containerd.OpenWriterAsync(layer, s_writeStall, owner, cancellationToken);
            return await sessions.RunAsync(writer.Ingest, pull, session => FetchAsync(ContextOf(session), writer.CopyFromAsync, onBytes));
        }

        FetchContext ContextOf(BlobSession? session) =>
            new(services, content, pull, cancellationToken) { ExpectedLength = layer.Size, Session = session, IsPolled = true };
    }

    public async Task<byte[]?> ReadAsync(
        ContentRequest image, ContentKind kind, Digest digest, CancellationToken cancellationToken, bool isThorough = false)
    {
        byte[] bytes = [];
        var content = PartOf(image, kind, digest);
        var pull = services.Pulls.Of(image, isBackground: true);
        var context = new FetchContext(services, content, pull, cancellationToken) { IsPolled = !isThorough };
        var sender = await RetryAsync(content, () => FetchAsync(context, ReadBodyAsync), cancellationToken);
        return sender is null ? null : bytes;

        async Task ReadBodyAsync(Stream body)
        {
            if (body.Length > Manifest.MaxLength)
            {
                // No agent serves a manifest of this length, so its sender is at fault. A config can be that long.
                var reason = $"it has over {Manifest.MaxLength} bytes";
                throw kind == ContentKind.Manifest ? new InvalidDataException(reason) : new IOException(reason);
            }

            bytes = new byte[body.Length];
            await body.ReadExactlyAsync(bytes, cancellationToken);
            if (Digest.Of(SHA256.HashData(bytes)) != digest)
            {
                throw new InvalidDataException("it has another digest");
            }
        }
    }

    /// <summary>Opens content for a client that verifies it. Returns null if no peer has it.</summary>
    /// <param name="content">The content, by digest.</param>
    /// <param name="length">Its length.</param>
    /// <param name="range">The bytes that will be read; null for all.</param>
    /// <param name="cancellationToken">Ends the search and all reads.</param>
    public Task<PeerStream?> OpenAsync(ContentRequest content, long length, ByteRange? range, CancellationToken cancellationToken)
    {
        var pull = services.Pulls.Of(content, isBackground: true);
        return PeerStream.OpenAsync(new FetchContext(services, content, pull, cancellationToken) { ExpectedLength = length }, range);
    }

    private static ContentRequest PartOf(ContentRequest image, ContentKind kind, Digest digest) =>
        (image with { Path = image.Path with { Kind = kind } }).At(digest);

    /// <param name="context">The fetch.</param>
    /// <param name="consume">Reads all bytes. It throws <see cref="InvalidDataException"/> if they do not have the digest.</param>
    /// <param name="onBytes">Told of the bytes as they arrive.</param>
    private static async Task<Attempt> FetchAsync(FetchContext context, Func<Stream, Task> consume, Action<int>? onBytes = null)
    {
        await using var body = await PeerStream.OpenAsync(context);
        context.Aborted.ThrowIfCancellationRequested();
        if (body is null)
        {
            return new Attempt([], IsCorrupt: false);
        }

        try
        {
            body.OnBytes = onBytes;
            await consume(body);
            return new Attempt(body.Senders, IsCorrupt: false);
        }
        catch (InvalidDataException)
        {
            return new Attempt(body.Senders, IsCorrupt: true);
        }
    }

    /// <summary>Repeats an attempt while its bytes are corrupt. Returns the first sender; null on failure.</summary>
    private async Task<Peer?> RetryAsync(ContentRequest content, Func<Task<Attempt>> attemptAsync, CancellationToken cancellationToken)
    {
        try
        {
            for (var count = 0; count < MaxAttempts; count++)
            {
                var attempt = await attemptAsync();
                if (!attempt.IsCorrupt)
                {
                    return attempt.Senders.FirstOrDefault().Peer;
                }

                await wrong.ReportOneOfAsync(attempt.Senders, content.Digest!.Value).WaitAsync(cancellationToken);
            }
        }
        catch (IOException failure)
        {
            cancellationToken.ThrowIfCancellationRequested();
            LogFailed(content.QualifiedName, failure.Message);
        }

        return null;
    }

    [LoggerMessage(EventId = 1212, Level = LogLevel.Warning, Message = "Cannot fetch {Content} from other nodes: {Reason}")]
    private partial void LogFailed(string content, string reason);

    /// <param name="Senders">The nodes that have sent the bytes; empty if no node has them.</param>
    /// <param name="IsCorrupt">True if the bytes do not have the digest.</param>
    private sealed record Attempt(IReadOnlyCollection<Contributor> Senders, bool IsCorrupt);
}
