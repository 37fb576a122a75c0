using System.Runtime.CompilerServices;
using Peili.Containerd.Ingests;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;
using Peili.NodeAgent.Mirror.Blobs.Transfers;
using Peili.Overlay.ColdStart;

namespace Peili.NodeAgent.Mirror.Blobs.Serving;

/// <summary>Sends a blob that this node's containerd is receiving, from the file that it grows in.</summary>
internal sealed class GrowingSender(BlobSender sender, TimeProvider time)
{
    /// <summary>Sends what is there and what arrives. If the download ends or stalls, the response closes short.</summary>
    public async Task<TransferOutcome> SendAsync(MirrorRequest request, GrowingBlobReader reader, Upload upload, Func<bool> expectsMore)
    {
        var blob = reader.Blob;
        using var watch = new StallWatch(time);
        await using var aborted = request.Http.RequestAborted.Register(watch.Cut);
        Func<ValueTask<bool>> isLive = () => new(!request.IsAbandoned && expectsMore());
        ValueTask<int> Read(Memory<byte> buffer, long offset) => ReadAsync(reader, buffer, offset, watch, isLive);
        return await sender.SendAsync(request, blob.Digest, ContentTypes.Blob, blob.Total, Read, upload);
    }

    /// <summary>Returns zero if no more is to be expected.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<int> ReadAsync(
        GrowingBlobReader reader, Memory<byte> buffer, long offset, StallWatch watch, Func<ValueTask<bool>> isLive)
    {
        try
        {
            return await reader.ReadAsync(buffer, offset, watch.Begin(TransferTiming.MaxSilence, isLive));
        }
        catch (OperationCanceledException)
        {
            return 0;
        }
        finally
        {
            watch.End();
        }
    }
}
