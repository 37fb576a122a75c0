using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Containerd.Api;
using Peili.Containerd.Files;
using Peili.Containerd.Ingests;
using Peili.Containerd.Unpacking;

namespace Peili.Containerd;

/// <summary>Writes one blob through containerd's content service, which acknowledges each block.</summary>
internal sealed class ContentWriter : IContentWriter
{
    /// <summary>Each block costs a round trip and a database lookup. With its header, it fits a pooled buffer of 512 KiB.</summary>
    internal const int BlockSize = 496 * 1024;

    private readonly ContainerdClient _client;
    private readonly Descriptor _blob;
    private readonly TimeSpan _stallTimeout;
    private readonly CancellationToken _cancelled;
    private readonly CancellationTokenSource _stalled;
    private readonly CancellationTokenSource _ended;
    private readonly WriteContentRequest _request;
    private readonly AsyncDuplexStreamingCall<WriteContentRequest, Empty> _call;
    private bool _isStored;
    private bool _ownsIngest = true;
    private bool _isResumable;
    private bool _isRefused;

    public ContentWriter(
        ContainerdClient client, Descriptor blob, LeasedWrite? owner, TimeSpan stallTimeout, TimeProvider time, CancellationToken cancelled)
    {
        _client = client;
        _blob = blob;
        _stallTimeout = stallTimeout;
        _cancelled = cancelled;
        _stalled = new CancellationTokenSource(stallTimeout, time);
        _ended = CancellationTokenSource.CreateLinkedTokenSource(_stalled.Token, cancelled);

        // Not containerd's own name for the blob: a pull would wait for this write.
        var reference = $"{owner?.Lease ?? "peili-fill"}-{blob.Digest.Hex}";
        _request = new WriteContentRequest { Ref = reference, Total = blob.Size, Expected = $"{blob.Digest}" };
        if (owner?.Host is not null)
        {
            _request.Labels[$"containerd.io/distribution.source.{owner.Host}"] = owner.Repository;
        }

        _call = client.BeginWriteCall(owner?.Lease, _ended.Token);
    }

    public GrowingBlob? Ingest { get; private set; }

    /// <summary>The beginning of the names of a lease's resumable ingests. No other write empties them.</summary>
    public static string ResumablePrefixOf(string lease) => $"{lease}-resumable-";

    /// <summary>Continues an earlier write under the lease. If this one breaks off too, its ingest stays until the lease goes.</summary>
    public void ResumeAt(string lease, long offset)
    {
        _request.Ref = ResumablePrefixOf(lease) + _blob.Digest.Hex;
        _request.Offset = offset;
        _isResumable = true;
    }

    /// <summary>Has containerd create the ingest, or empty that of an earlier write, and opens its file for reading.</summary>
    public Task OpenIngestAsync(ContentStore store) => TranslateFailuresAsync(async () =>
    {
        await SendAsync(WriteAction.Write, ReadOnlyMemory<byte>.Empty);
        var found = store.ListIngests().FirstOrDefault(ingest => ingest.Namespace == _client.Namespace && ingest.Reference == _request.Ref);
        if (found is not null && NativeMethods.TryOpen(found.DataPath) is { } data)
        {
            Ingest = new GrowingBlob(_blob.Digest, _blob.Size, data, FileStatus.Read(data));
        }
    });

    public Task CopyFromAsync(Stream content) => _isStored ? Task.CompletedTask : TranslateFailuresAsync(() => SendAllAsync(content));

    public async ValueTask DisposeAsync()
    {
        Ingest?.Set(_isStored ? GrowingBlobState.Committed : GrowingBlobState.Aborted, _request.Offset);
        Ingest?.Release();

        // containerd closes the ingest before it ends the call. Until then, an abort or the next write can fail.
        // If the call has failed, its error has been thrown already.
        await EndCallAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _call.Dispose();
        _ended.Dispose();
        _stalled.Dispose();

        // The ingest of a cancelled write is reused by the next one, or expires after a day.
        var isKept = _isResumable && !_isRefused;
        if (_ownsIngest && !_isStored && !isKept && !_cancelled.IsCancellationRequested)
        {
            await _client.AbortIngestAsync(_request.Ref, _cancelled);
        }
    }

    private async Task SendAllAsync(Stream content)
    {
        // Two buffers take turns: one is read while containerd stores the other.
        var buffers = new byte[2][];
        var storing = Task.CompletedTask;
        try
        {
            for (var offset = _request.Offset; offset < _blob.Size; offset += BlockSize)
            {
                var length = (int)Math.Min(BlockSize, _blob.Size - offset);
                var turn = offset / BlockSize % 2;
                buffers[turn] ??= new byte[length];
                var block = buffers[turn].AsMemory(0, length);
                await FillAsync(block, content);
                await storing;
                storing = StoreAsync(block);
            }
        }
        finally
        {
            // Also after a failed read: the call takes one operation at a time, and containerd's error is the more specific one.
            await storing;
        }

        // The commit waits for the disk. It carries no bytes, so that readers of the ingest do not wait with it.
        await SendAsync(WriteAction.Commit, ReadOnlyMemory<byte>.Empty);
        _isStored = true;
    }

    private async Task StoreAsync(ReadOnlyMemory<byte> block)
    {
        await SendAsync(WriteAction.Write, block);
        Ingest?.Set(GrowingBlobState.Fetching, _request.Offset);
    }

    private async ValueTask FillAsync(Memory<byte> block, Stream content)
    {
        for (var filled = 0; filled < block.Length;)
        {
            _stalled.CancelAfter(_stallTimeout);
            filled += await content.ReadAtLeastAsync(block[filled..], minimumBytes: 1, throwOnEndOfStream: true, _ended.Token);
        }
    }

    private async Task SendAsync(WriteAction action, ReadOnlyMemory<byte> block)
    {
        _stalled.CancelAfter(_stallTimeout);
        _request.Action = action;
        _request.Data = UnsafeByteOperations.UnsafeWrap(block);
        await _call.RequestStream.WriteAsync(_request, _ended.Token);
        if (!await _call.ResponseStream.MoveNext(_ended.Token))
        {
            throw new IOException("containerd ended the write early");
        }

        _request.Offset += block.Length;
    }

    private async Task EndCallAsync()
    {
        await _call.RequestStream.CompleteAsync();
        await _call.ResponseStream.MoveNext(_ended.Token);
    }

    private async Task TranslateFailuresAsync(Func<Task> step)
    {
        try
        {
            await step();
        }
        catch (RpcException exists) when (exists.StatusCode == StatusCode.AlreadyExists)
        {
            // A pull has committed the blob meanwhile.
            _isStored = true;
        }
        catch (RpcException refusal) when (refusal.StatusCode == StatusCode.FailedPrecondition)
        {
            _isRefused = true;
            throw new InvalidDataException(refusal.Message, refusal);
        }
        catch (Exception failure) when (failure is RpcException or IOException or OperationCanceledException)
        {
            _cancelled.ThrowIfCancellationRequested();

            // containerd refuses a second writer with this status. An abort would delete the file of the first.
            _ownsIngest = failure is not RpcException { StatusCode: StatusCode.Unavailable };
            var reason = _stalled.IsCancellationRequested ? $"no progress for {_stallTimeout.TotalSeconds} s" : failure.Message;
            throw new IOException(reason, failure);
        }
    }
}
