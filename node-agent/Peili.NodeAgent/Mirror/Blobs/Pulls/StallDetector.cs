using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// Decides whether this node's downloads from upstream have stalled, without I/O. containerd writes a mebibyte at a time, which takes
/// a thin uplink many seconds. Until then only the node's sockets show that bytes arrive. For one thread at a time.
/// </summary>
internal sealed class StallDetector(TimeProvider time)
{
    /// <summary>Fewer bytes on the sockets in the time of a stall are the node's other traffic, such as kubelet's.</summary>
    private const long MinSocketBytes = 64 * 1024;

    private long _grewAt = time.GetTimestamp();
    private long _receivedAt = time.GetTimestamp();
    private long _unwritten;
    private long _uncounted;

    /// <summary>True if no download has grown for so long that the sockets have to be read.</summary>
    public bool NeedsSockets => time.GetElapsedTime(_grewAt) > TransferTiming.RelayStall;

    /// <summary>Records the length of a download's ingest, and returns by how much it has grown.</summary>
    /// <param name="download">The download.</param>
    /// <param name="length">The bytes in its ingest.</param>
    /// <param name="all">All downloads from upstream.</param>
    public long AddLength(DownloadProgress download, long length, IEnumerable<DownloadProgress> all)
    {
        var growth = length - download.Length;
        if (growth <= 0)
        {
            return 0;
        }

        foreach (var other in all)
        {
            other.OvertakenBy += growth;
        }

        Reset();
        _receivedAt = _grewAt;
        download.Length = length;
        download.GrewAt = _grewAt;
        download.HasGrown = true;
        download.OvertakenBy = 0;
        return growth;
    }

    /// <summary>Forgets the bytes on the sockets, as when no download is running.</summary>
    public void Reset()
    {
        _grewAt = time.GetTimestamp();
        _unwritten = 0;
        _uncounted = 0;
    }

    /// <summary>Records bytes that the node's outgoing connections have received.</summary>
    /// <remarks>More than containerd can hold back for its downloads cannot be theirs, and does not count.</remarks>
    public void AddSocketBytes(long bytes, int downloads)
    {
        _unwritten += bytes;
        _uncounted += bytes;
        if (_uncounted >= MinSocketBytes && _unwritten <= (downloads + 1L) * TransferLimits.IngestStep)
        {
            _receivedAt = time.GetTimestamp();
            _uncounted = 0;
        }
    }

    /// <summary>Returns true if nothing arrives on this node, or if only other downloads get bytes.</summary>
    /// <param name="download">The download.</param>
    /// <param name="downloads">The number of downloads from upstream.</param>
    /// <param name="mayBeQueued">True if containerd may not have started it yet, so that others overtake it.</param>
    /// <param name="pull">Its pull, if it is in pieces. Each piece queues behind those from other nodes, as long as they move.</param>
    public bool IsStalled(DownloadProgress download, int downloads, bool mayBeQueued, PullState? pull = null) =>
        time.GetElapsedTime(download.GrewAt) > TransferTiming.OriginStall
        && (pull is null || pull.Value.SinceProgress > TransferTiming.OriginStall)
        && (time.GetElapsedTime(_receivedAt) > TransferTiming.OriginStall
            || (!mayBeQueued && download.OvertakenBy > 4L * downloads * TransferLimits.IngestStep));
}
