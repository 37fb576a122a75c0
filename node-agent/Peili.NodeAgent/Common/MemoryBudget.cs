using System.Buffers;

namespace Peili.NodeAgent.Common;

/// <summary>
/// The memory of all transfers. Nothing waits for it: a transfer that gets none uses small blocks, streams a blob instead of buffering it,
/// or fetches from one node instead of several. Buffers are slices of one array, because a pool would keep spare ones of each size.
/// </summary>
internal sealed class MemoryBudget
{
    /// <summary>The reorder buffer of a split download: two mebibytes for each of eight streams.</summary>
    public const int WindowSize = 16 * 1024 * 1024;

    /// <summary>The budget for buffers and blocks.</summary>
    public const int MaxBytes = 10 * 1024 * 1024;

    /// <summary>One TLS record, and the unit of the budget. Every transfer may use this much outside it.</summary>
    public const int MinBlock = 16 * 1024;

    /// <summary>Three at most, and one for an agent with a limit of 128 MiB.</summary>
    private static readonly int s_maxWindows = (int)Math.Min(3, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / (5 * WindowSize));

    private static readonly bool[] s_allFree = new bool[MaxBytes / MinBlock];

    private readonly HashSet<Digest> _windows = [];
    private readonly bool[] _isRented = new bool[MaxBytes / MinBlock];

    /// <summary>Only rented slices keep the array alive, so an idle agent gives it back.</summary>
    private readonly WeakReference<byte[]?> _arena = new(null);

    /// <summary>Returns a buffer of at least <paramref name="length"/> bytes; null if the budget has no room for it.</summary>
    /// <param name="length">In bytes.</param>
    /// <param name="isOptional">True for a buffer that only saves time. All of those together get half of the budget.</param>
    public IMemoryOwner<byte>? TryRent(int length, bool isOptional = false)
    {
        if (length <= MinBlock)
        {
            return MemoryPool<byte>.Shared.Rent(length);
        }

        var units = (length + MinBlock - 1) / MinBlock;
        lock (_isRented)
        {
            var allowed = isOptional ? _isRented.Length / 2 : _isRented.Length;
            var first = _isRented.AsSpan(0, allowed).IndexOf(s_allFree.AsSpan(0, units));
            if (first < 0)
            {
                return null;
            }

            if (!_arena.TryGetTarget(out var arena))
            {
                _arena.SetTarget(arena = GC.AllocateUninitializedArray<byte>(MaxBytes));
            }

            _isRented.AsSpan(first, units).Fill(true);
            return new Slice(this, arena, first, units);
        }
    }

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

    private sealed class Slice(MemoryBudget budget, byte[] arena, int first, int units) : IMemoryOwner<byte>
    {
        private byte[]? _arena = arena;

        public Memory<byte> Memory =>
            (_arena ?? throw new ObjectDisposedException(nameof(Slice))).AsMemory(first * MinBlock, units * MinBlock);

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _arena, null) is not null)
            {
                lock (budget._isRented)
                {
                    budget._isRented.AsSpan(first, units).Clear();
                }
            }
        }
    }
}
