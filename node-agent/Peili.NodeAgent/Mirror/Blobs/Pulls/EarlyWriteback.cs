using Peili.Containerd.Ingests;

namespace Peili.NodeAgent.Mirror.Blobs.Pulls;

/// <summary>
/// Has the kernel write a large blob to the disk while it arrives. Otherwise gigabytes stay in the page cache until containerd commits the blob and waits for all of them,
/// with the network idle. For one thread at a time.
/// </summary>
internal sealed class EarlyWriteback
{
    /// <summary>Less is written in no time. Whole steps also keep clear of the page that containerd appends to.</summary>
    private const long Step = 16 * 1024 * 1024;

    private Task<bool> _writing = Task.FromResult(true);
    private long _end;

    /// <summary>Starts on what is new, unless the disk is still busy with the last part, or its file system refused. Never waits.</summary>
    public void Advance(GrowingBlob blob)
    {
        var start = _end;
        var end = blob.Length / Step * Step;
        if (end > start && _writing is { IsCompletedSuccessfully: true, Result: true })
        {
            _end = end;
            _writing = Task.Run(() =>
            {
                using var reader = blob.TryOpenReader();
                return reader?.TryStartWriteback(start, end - start) == true;
            });
        }
    }
}
