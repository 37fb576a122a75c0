using System.Buffers;
using Peili.Containerd;

namespace Peili.NodeAgent.Common;

/// <summary>
/// The memory of all transfers. Nothing waits for it: a transfer that gets none uses small blocks, streams a blob instead of buffering it,
/// or fetches from one node instead of several.
/// </summary>
internal sealed class MemoryBudget
{
    /// <summary>The reorder buffer of a split download: two mebibytes for each of eight streams.</summary>
    public const int WindowSize = 16 * 1024 * 1024;

    /// <summary>The budget for buffers and blocks.</summary>
    public const int MaxBytes = 10 * 1024 * 1024;

    /// <summary>One TLS record. Every transfer may use this much, outside the budget.</summary>
    public const int MinBlock = 16 * 1024;

    /// <summary>containerd fetches three blobs of a pull at once.</summary>
    private const int BuffersPerSize = 3;

    /// <summary>Three at most, and one for an agent with a limit of 128 MiB.</summary>
    private static readonly int s_maxWindows = (int)Math.Min(3, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (5 * WindowSize));

    private readonly HashSet<Digest> _windows = [];
    private readonly WeakReference<ArrayPool<byte>?> _buffers = new(null);
    private long _reserved;

    /// <summary>
    /// The pool for buffered blobs. The shared pool would keep a buffer of each size for each thread, outside the budget. This one is
    /// garbage whenever nobody holds it.
    /// </summary>
    public ArrayPool<byte> Buffers
    {
        get
        {
            lock (_buffers)
            {
                if (!_buffers.TryGetTarget(out var pool))
                {
                    _buffers.SetTarget(pool = ArrayPool<byte>.Create(TransferLimits.MaxBuffered, BuffersPerSize));
                }

                return pool;
            }
        }
    }

    /// <summary>Reserves bytes until <see cref="Release"/>. Returns false if the budget is used up.</summary>
    public bool TryReserve(int bytes)
    {
        if (Interlocked.Add(ref _reserved, bytes) <= MaxBytes || bytes <= MinBlock)
        {
            return true;
        }

        Release(bytes);
        return false;
    }

    public void Release(int bytes) => Interlocked.Add(ref _reserved, -bytes);

    /// <summary>Returns a reorder buffer; null if none is free, or if another request for the blob has one.</summary>
    public byte[]? TryRentWindow(Digest digest)
    {
        lock (_windows)
        {
            return _windows.Count < s_maxWindows && _windows.Add(digest) ? GC.AllocateUninitializedArray<byte>(WindowSize) : null;
        }
    }

    public void ReturnWindow(Digest digest)
    {
        lock (_windows)
        {
            _windows.Remove(digest);
        }
    }
}
