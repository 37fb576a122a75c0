using System.Buffers;
using Peili.NodeAgent.Common;
using Peili.NodeAgent.Mirror.Blobs.Pulls;

namespace Peili.NodeAgent.Mirror.Blobs.Fetching;

/// <summary>
/// Lets this node's children have a fetch's bytes as they arrive. Without memory for that, they wait until containerd has written them,
/// which delays each hop of a chain by a mebibyte.
/// </summary>
internal sealed class Forwarder(FetchContext context, BlobSession session) : IDisposable
{
    /// <summary>What containerd holds back, and the block that is being filled for it.</summary>
    private const int RingLength = TransferLimits.IngestStep + TransferLimits.Block;

    /// <summary>Each flush costs both nodes a wake-up, and a fast link fills containerd's mebibyte sooner than this.</summary>
    private static readonly TimeSpan s_flushInterval = TimeSpan.FromMilliseconds(20);

    private IMemoryOwner<byte>? _ring;
    private long _flushedAt;
    private long _retryFrom;

    /// <param name="bytes">The next bytes of the fetch.</param>
    /// <param name="offset">The offset of the first.</param>
    public void Add(ReadOnlySpan<byte> bytes, long offset)
    {
        // In a rollout, a child may ask a moment after the first bytes.
        var expectsChild = context.Pull.HasCompany && offset < TransferLimits.IngestStep;
        if (!session.HasChildren && !expectsChild)
        {
            Dispose();
            return;
        }

        if (_ring is null && !TryBegin(offset))
        {
            return;
        }

        // An origin pauses after each step of its containerd, so no further read would flush the step's last bytes.
        var endsStep = (offset + bytes.Length) % TransferLimits.IngestStep == 0;
        var flush = endsStep || context.Since(_flushedAt) >= s_flushInterval;
        session.Ingest.AppendToTail(bytes, flush);
        if (flush)
        {
            _flushedAt = context.Now;
        }
    }

    public void Dispose()
    {
        if (_ring is not null)
        {
            session.Ingest.EndTail();
            _ring.Dispose();
            _ring = null;
        }
    }

    private bool TryBegin(long offset)
    {
        if (offset < _retryFrom || !context.IsNeeded(offset))
        {
            return false;
        }

        var length = (int)Math.Min(RingLength, session.Ingest.Total - offset);
        var ring = context.Services.Memory.TryRent(length, isOptional: true);
        if (ring is not null && session.Ingest.TryBeginTail(ring.Memory, offset))
        {
            _ring = ring;
            return true;
        }

        ring?.Dispose();
        _retryFrom = offset + TransferLimits.Block;
        return false;
    }
}
