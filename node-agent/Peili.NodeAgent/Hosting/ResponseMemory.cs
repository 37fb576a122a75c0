using System.Buffers;
using Microsoft.AspNetCore.Connections;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Hosting;

/// <summary>
/// Kestrel's memory. A response that asks for a small block gets a large one while the budget has room. Kestrel returns it when the
/// socket has taken its bytes.
/// </summary>
internal sealed class ResponseMemory(MemoryBudget budget) : MemoryPool<byte>, IMemoryPoolFactory<byte>
{
    public override int MaxBufferSize => TransferLimits.Block;

    public MemoryPool<byte> Create(MemoryPoolOptions? options = null) => this;

    public override IMemoryOwner<byte> Rent(int minBufferSize = -1) =>
        (minBufferSize >= MemoryBudget.MinBlock ? budget.TryRent(TransferLimits.Block) : null) ?? Shared.Rent(minBufferSize);

    /// <summary>All listeners share this instance, and it holds nothing.</summary>
    protected override void Dispose(bool disposing)
    {
    }
}
