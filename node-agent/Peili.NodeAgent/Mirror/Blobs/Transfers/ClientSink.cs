using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Blobs.Transfers;

/// <summary>The client's end of a transfer. It fills Kestrel's own buffers in place, and notices a client that stops reading.</summary>
internal sealed class ClientSink(MirrorRequest request, StallWatch watch)
{
    private readonly PipeWriter _writer = request.Response.BodyWriter;

    /// <summary>Returns memory for the next bytes: one block at most, and a small one while the budget is used up.</summary>
    public Memory<byte> Lease(long maxLength)
    {
        var block = _writer.GetMemory((int)Math.Min(maxLength, MemoryBudget.MinBlock));
        return block[..(int)Math.Min(maxLength, block.Length)];
    }

    /// <summary>Sends the first bytes of the last lease. Returns false if the client is gone.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<bool> SendLeasedAsync(int length)
    {
        _writer.Advance(length);
        try
        {
            await _writer.FlushAsync(watch.Begin(TransferTiming.MaxSilence));
        }
        catch (OperationCanceledException)
        {
            return false;
        }
        finally
        {
            watch.End();
        }

        return !request.IsAbandoned;
    }

    /// <summary>Sends bytes block by block. Returns false if the client is gone.</summary>
    public async ValueTask<bool> SendAsync(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var block = Lease(bytes.Length);
            bytes[..block.Length].CopyTo(block);
            bytes = bytes[block.Length..];
            if (!await SendLeasedAsync(block.Length))
            {
                return false;
            }
        }

        return true;
    }
}
