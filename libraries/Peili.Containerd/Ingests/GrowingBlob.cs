using Microsoft.Win32.SafeHandles;
using Peili.Containerd.Files;

namespace Peili.Containerd.Ingests;

/// <summary>
/// A blob that containerd is receiving: a file that grows, of which every byte up to <see cref="Length"/> is final. It is read while it
/// grows, by any number of readers, from the file itself. Nothing has verified the bytes; whoever reads all of them can. Safe for use by
/// many threads.
/// </summary>
public sealed class GrowingBlob
{
    private readonly SafeFileHandle _data;
    private readonly Lock _lock = new();
    private readonly List<GrowthWaiter> _waiters = [];
    private readonly Stack<GrowthWaiter> _spareWaiters = [];
    private IngestTail? _tail;
    private long _length;
    private volatile GrowingBlobState _state;
    private int _owners = 1;

    internal GrowingBlob(Digest digest, long total, SafeFileHandle data, FileStatus status)
    {
        Digest = digest;
        Total = total;
        _data = data;
        Identity = status.Identity;
        _length = Math.Min(status.Length, total);
    }

    /// <summary>What containerd expects it to be.</summary>
    public Digest Digest { get; }

    /// <summary>containerd's name of a watched ingest, such as <c>layer-sha256:..</c>.</summary>
    public string? Name { get; internal init; }

    /// <summary>The length in bytes it is to reach, as the manifest has it.</summary>
    public long Total { get; }

    /// <summary>How many bytes there are to be read; once ended, how many there were.</summary>
    public long Length => Volatile.Read(ref _length);

    /// <summary>How it goes, as last seen.</summary>
    public GrowingBlobState State => _state;

    /// <summary>Whether more is to be expected just now.</summary>
    public bool IsActive => _state is GrowingBlobState.Waiting or GrowingBlobState.Fetching;

    /// <summary>True after containerd closed the file. If it does not commit the blob within milliseconds, it refused the blob, or it died.</summary>
    public bool IsClosed { get; internal set; }

    /// <summary>The inode's number.</summary>
    internal ulong Identity { get; }

    internal bool HasWaiters
    {
        get
        {
            lock (_lock)
            {
                return _waiters.Count > 0;
            }
        }
    }

    /// <summary>
    /// Waits until there are more than <paramref name="mark"/> bytes: true. False when that is not to be expected: it is no longer
    /// <see cref="IsActive"/>, or was truncated. As a rule nothing is allocated; the result is to be awaited once, as every ValueTask's is.
    /// </summary>
    /// <exception cref="OperationCanceledException">The token fired first.</exception>
    public ValueTask<bool> WaitPastAsync(long mark, CancellationToken cancellationToken) =>
        WaitPastAsync(mark, includesTail: false, cancellationToken);

    /// <summary>The same, where a byte that has only reached the <see cref="TryBeginTail">tail</see> can count too.</summary>
    public ValueTask<bool> WaitPastAsync(long mark, bool includesTail, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return ValueTask.FromCanceled<bool>(cancellationToken);
        }

        GrowthWaiter waiter;
        lock (_lock)
        {
            if (IsDecided(mark, includesTail, out var more))
            {
                return new ValueTask<bool>(more);
            }

            waiter = _spareWaiters.TryPop(out var spare) ? spare : new GrowthWaiter(this);
            waiter.Mark = mark;
            waiter.IncludesTail = includesTail;
            _waiters.Add(waiter);
        }

        return waiter.Start(cancellationToken);
    }

    /// <summary>
    /// Opens it for reading; null when it has ended and nobody reads it any more, so that its file is closed: a committed blob is in the
    /// content store. Readers opened before go on after the commit.
    /// </summary>
    public GrowingBlobReader? TryOpenReader()
    {
        lock (_lock)
        {
            if (_owners == 0 || _state == GrowingBlobState.Truncated)
            {
                return null;
            }

            _owners++;
            return new GrowingBlobReader(this, _data);
        }
    }

    /// <summary>Returns true if containerd has verified this ingest and moved it to a file of the content store.</summary>
    public bool WasMovedTo(BlobFile file) => FileStatus.Read(file.Handle).Identity == Identity;

    /// <summary>
    /// Lets readers have the bytes from an offset on before containerd writes them. <see cref="Length"/> does not count those.
    /// Returns false if another caller does so already.
    /// </summary>
    /// <param name="ring">Holds the newest bytes until <see cref="EndTail"/>.</param>
    /// <param name="offset">The offset of the first byte that will be appended.</param>
    public bool TryBeginTail(Memory<byte> ring, long offset)
    {
        lock (_lock)
        {
            var isFree = _tail is null;
            _tail ??= new IngestTail(ring, offset);
            return isFree;
        }
    }

    /// <summary>Adds the next bytes to the tail. Readers get them with the next <paramref name="flush"/>.</summary>
    public void AppendToTail(ReadOnlySpan<byte> bytes, bool flush)
    {
        lock (_lock)
        {
            _tail!.Append(bytes);
            if (flush)
            {
                _tail.Flush();
                WakeWaiters();
            }
        }
    }

    /// <summary>Gives the ring back. Readers continue from the file.</summary>
    public void EndTail()
    {
        lock (_lock)
        {
            _tail = null;
        }
    }

    internal int ReadTail(Span<byte> buffer, long offset)
    {
        lock (_lock)
        {
            return _tail?.Read(buffer, offset) ?? 0;
        }
    }

    internal FileStatus ReadStatus() => FileStatus.Read(_data);

    /// <summary>Takes note of what was seen; true when that is another state than before.</summary>
    internal bool Set(GrowingBlobState state, long length)
    {
        lock (_lock)
        {
            var changed = state != _state;
            _state = state;
            Volatile.Write(ref _length, Math.Max(_length, Math.Min(length, Total)));
            WakeWaiters();
            return changed;
        }
    }

    /// <summary>Gives up a claim on the file, which is closed with the last.</summary>
    internal void Release()
    {
        lock (_lock)
        {
            if (--_owners == 0)
            {
                _data.Dispose();
            }
        }
    }

    /// <summary>Ends a wait early; false when it is over already.</summary>
    internal bool TryRemove(GrowthWaiter waiter)
    {
        lock (_lock)
        {
            return _waiters.Remove(waiter);
        }
    }

    internal void TakeBack(GrowthWaiter waiter)
    {
        lock (_lock)
        {
            _spareWaiters.Push(waiter);
        }
    }

    private void WakeWaiters()
    {
        for (var i = _waiters.Count - 1; i >= 0; i--)
        {
            var waiter = _waiters[i];
            if (IsDecided(waiter.Mark, waiter.IncludesTail, out var more))
            {
                _waiters.RemoveAt(i);
                waiter.Complete(more);
            }
        }
    }

    private bool IsDecided(long mark, bool includesTail, out bool more)
    {
        var hasByte = _length > mark || (includesTail && _tail?.Has(mark) == true);
        more = hasByte && _state != GrowingBlobState.Truncated;
        return more || !IsActive;
    }
}
