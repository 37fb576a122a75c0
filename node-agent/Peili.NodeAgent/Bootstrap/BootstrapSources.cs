using System.Runtime.CompilerServices;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Peers;
using Peili.NodeAgent.Protocol;
using Peili.NodeAgent.Serving;

namespace Peili.NodeAgent.Bootstrap;

/// <summary>
/// Opens copies of a content for a new node. The agent behind the bootstrap address may lack it, for example for another platform.
/// The fetch engine does not fit here, because it follows the ingests of this node's containerd.
/// </summary>
internal sealed partial class BootstrapSources(
    LocalContent local, IPeerLocator locator, PeerClient peers, ILogger<BootstrapSources> logger)
{
    private const int MaxHolders = 3;

    /// <summary>Opens this node's copy, then those of peers. The caller disposes each.</summary>
    /// <param name="content">The content, by digest.</param>
    /// <param name="range">The bytes that will be read; null for all.</param>
    /// <param name="cancellationToken">Ends the search. It does not end later reads.</param>
    public async IAsyncEnumerable<BootstrapBody> OpenAsync(
        ContentRequest content, ByteRange? range, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        if (await local.OpenAsync(content, cancellationToken) is { } blob)
        {
            yield return new BootstrapBody(blob.File.Length, (buffer, offset) => new(Read(blob, buffer.Span, offset)), blob);
        }

        foreach (var holder in (await locator.LocateAsync(content, isThorough: true, cancellationToken)).Take(MaxHolders))
        {
            using var bound = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            bound.CancelAfter(TransferTiming.OutageTimeout);
            var answer = await peers.SendAsync(HttpMethod.Get, holder, content, range, bound.Token);
            if (answer.Outcome == PeerOutcome.Found)
            {
                bound.CancelAfter(Timeout.InfiniteTimeSpan);
                var stream = await answer.OpenBodyAsync(CancellationToken.None);
                yield return new BootstrapBody(answer.TotalLength, (buffer, _) => ReadAsync(stream, buffer, content, holder), answer);
            }
        }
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

    private async ValueTask<int> ReadAsync(Stream stream, Memory<byte> buffer, ContentRequest content, Peer holder)
    {
        using var bound = new CancellationTokenSource(TransferTiming.Attempt);
        try
        {
            return await stream.ReadAtLeastAsync(buffer, buffer.Length, throwOnEndOfStream: false, bound.Token);
        }
        catch (Exception exception) when (exception is IOException or HttpRequestException or OperationCanceledException)
        {
            LogUnreadable(content.QualifiedName, holder.Name, exception.Message);
            return 0;
        }
    }

    [LoggerMessage(EventId = 1300, Level = LogLevel.Warning, Message = "Cannot read {Content} from {Node} for a new node: {Reason}")]
    private partial void LogUnreadable(string content, string node, string reason);
}
