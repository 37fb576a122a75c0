using System.Security.Cryptography;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Features.Placing;
using Peili.NodeAgent.Mirror.Blobs.Serving;

namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>
/// Reads content for a new node: from this node, or else through the fetch engine. The agent behind the bootstrap address may lack it,
/// for example for another platform.
/// </summary>
internal sealed partial class BootstrapSources(LocalContent local, PeerBlobs peers, ILogger<BootstrapSources> logger)
{
    /// <summary>Returns a verified manifest; null if no node has an intact copy.</summary>
    public async Task<byte[]?> ReadManifestAsync(ContentRequest manifest, CancellationToken cancellationToken)
    {
        using var own = await local.OpenAsync(manifest, cancellationToken);
        if (own?.File.Length <= Manifest.MaxLength)
        {
            var bytes = new byte[own.File.Length];
            if (Read(own, bytes, 0) == bytes.Length && Digest.Of(SHA256.HashData(bytes)) == manifest.Digest)
            {
                return bytes;
            }
        }

        return await peers.ReadAsync(manifest, ContentKind.Manifest, manifest.Digest!.Value, cancellationToken, isThorough: true);
    }

    /// <summary>Opens a part, which the new node's containerd verifies. Returns null if no node has it.</summary>
    /// <param name="part">The part.</param>
    /// <param name="range">The bytes that will be read; null for all.</param>
    /// <param name="cancellationToken">Fires when the client leaves.</param>
    public async Task<BootstrapBody?> OpenAsync(BootstrapPart part, ByteRange? range, CancellationToken cancellationToken)
    {
        var own = await local.OpenAsync(part.Content, cancellationToken);
        if (own?.File.Length == part.Length)
        {
            return new BootstrapBody((buffer, offset) => new(Read(own, buffer.Span, offset)), own);
        }

        own?.Dispose();
        var stream = await peers.OpenAsync(part.Content, part.Length, range, cancellationToken);
        return stream is null ? null : new BootstrapBody((buffer, _) => ReadAsync(stream, buffer, part.Content), stream);
    }

    private int Read(LocalBlob blob, Span<byte> buffer, long offset)
    {
        try
        {
            return RandomAccess.Read(blob.File.Handle, buffer, offset);
        }
        catch (IOException exception)
        {
            LogUnreadable(blob.Digest.ToString(), "this node", exception.Message);
            return 0;
        }
    }

    private async ValueTask<int> ReadAsync(Stream stream, Memory<byte> buffer, ContentRequest content)
    {
        try
        {
            return await stream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false);
        }
        catch (IOException exception)
        {
            LogUnreadable(content.QualifiedName, "other nodes", exception.Message);
            return 0;
        }
        catch (OperationCanceledException)
        {
            // The client has left.
            return 0;
        }
    }

    [LoggerMessage(EventId = 1300, Level = LogLevel.Warning, Message = "Cannot read {Content} from {Node} for a new node: {Reason}")]
    private partial void LogUnreadable(string content, string node, string reason);
}
