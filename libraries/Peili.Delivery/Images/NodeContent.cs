using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Peili.Delivery.Api;

namespace Peili.Delivery.Images;

/// <summary>The content store of a node. All methods throw <see cref="DeliveryException"/> if containerd fails.</summary>
internal sealed class NodeContent(ContainerdPipe pipe)
{
    /// <summary>Each block costs a round trip through the API server, and bounds the memory of a copy.</summary>
    private const int BlockSize = 1024 * 1024;

    private static readonly TimeSpan s_stallTimeout = TimeSpan.FromMinutes(2);

    private readonly Content.ContentClient _content = new(pipe.Channel);

    /// <summary>A <see cref="ReadBlob"/> of this node.</summary>
    public Task ReadAsync(Descriptor blob, long offset, Memory<byte> buffer, CancellationToken cancellationToken) => pipe.RunAsync(
        $"read {blob.Digest}",
        async () =>
        {
            var request = new ReadContentRequest { Digest = blob.Digest, Offset = offset, Size = buffer.Length };
            using var call = _content.Read(request, ContainerdPipe.Options(cancellationToken));
            var length = 0L;
            await foreach (var response in call.ResponseStream.ReadAllAsync(cancellationToken))
            {
                if (length + response.Data.Length <= buffer.Length)
                {
                    response.Data.Memory.CopyTo(buffer[(int)length..]);
                }

                length += response.Data.Length;
            }

            return length == buffer.Length ? length : throw new DeliveryException($"{blob.Digest} on {pipe.Node} has the wrong size");
        },
        cancellationToken);

    /// <summary>Adds a blob to a lease, and writes it unless the node has it. containerd verifies the digest.</summary>
    /// <param name="blob">The blob.</param>
    /// <param name="lease">The lease.</param>
    /// <param name="read">Its source.</param>
    /// <param name="sent">Receives the size of each block that containerd has taken.</param>
    /// <param name="cancellationToken">Cancels the write.</param>
    public Task WriteAsync(Descriptor blob, string lease, ReadBlob read, Action<int> sent, CancellationToken cancellationToken) =>
        pipe.RunAsync($"write {blob.Digest}", () => TryWriteAsync(blob, lease, read, sent, cancellationToken), cancellationToken);

    /// <summary>Keeps containerd's garbage collection from removing blobs while their parent exists.</summary>
    /// <param name="parent">An index or a manifest.</param>
    /// <param name="children">Its children, by the ends of their labels' names.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    public Task ReferAsync(Descriptor parent, IEnumerable<(string Key, Descriptor Blob)> children, CancellationToken cancellationToken)
    {
        var request = new UpdateRequest { Info = new Info { Digest = parent.Digest }, UpdateMask = new FieldMask() };
        foreach (var (key, child) in children)
        {
            request.Info.Labels[$"containerd.io/gc.ref.content.{key}"] = child.Digest;
            request.UpdateMask.Paths.Add($"labels.containerd.io/gc.ref.content.{key}");
        }

        return pipe.RunAsync(
            $"label {parent.Digest}",
            () => _content.UpdateAsync(request, ContainerdPipe.Options(cancellationToken)).ResponseAsync,
            cancellationToken);
    }

    /// <summary>Returns false if the node has the blob.</summary>
    private async Task<bool> TryWriteAsync(
        Descriptor blob, string lease, ReadBlob read, Action<int> sent, CancellationToken cancellationToken)
    {
        using var stall = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var headers = ContainerdPipe.Options(cancellationToken).Headers!;
        headers.Add("containerd-lease", lease);
        using var call = _content.Write(headers, cancellationToken: stall.Token);
        try
        {
            // The offset is the whole size if another namespace of containerd has the blob.
            var offset = await ExchangeAsync(WriteAction.Stat, 0, default);
            var block = new byte[Math.Clamp(blob.Size - offset, 0, BlockSize)];
            while (offset < blob.Size)
            {
                var data = block.AsMemory(0, (int)Math.Min(block.Length, blob.Size - offset));
                await read(blob, offset, data, cancellationToken);
                await ExchangeAsync(WriteAction.Write, offset, data);
                offset += data.Length;
                sent(data.Length);
            }

            await ExchangeAsync(WriteAction.Commit, offset, default);
            return true;
        }
        catch (RpcException exists) when (exists.StatusCode == StatusCode.AlreadyExists)
        {
            return false;
        }
        catch (Exception exception) when (
            exception is RpcException or OperationCanceledException && stall.IsCancellationRequested
                && !cancellationToken.IsCancellationRequested)
        {
            throw new DeliveryException($"writing to {pipe.Node} made no progress for {s_stallTimeout.TotalSeconds:0} s", exception);
        }

        async Task<long> ExchangeAsync(WriteAction action, long offset, ReadOnlyMemory<byte> data)
        {
            stall.CancelAfter(s_stallTimeout);
            var request = new WriteContentRequest
            {
                Action = action,
                Ref = $"{lease}-{blob.Digest}",
                Total = blob.Size,
                Expected = blob.Digest,
                Offset = offset,
                Data = UnsafeByteOperations.UnsafeWrap(data),
            };
            await call.RequestStream.WriteAsync(request, stall.Token);
            return await call.ResponseStream.MoveNext(stall.Token)
                ? call.ResponseStream.Current.Offset
                : throw new DeliveryException($"containerd on {pipe.Node} ended the write of {blob.Digest}");
        }
    }
}
