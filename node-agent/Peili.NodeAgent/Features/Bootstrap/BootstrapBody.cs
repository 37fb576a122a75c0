namespace Peili.NodeAgent.Features.Bootstrap;

/// <summary>An open copy of a content, on this node or on a peer.</summary>
/// <param name="ReadAsync">Reads the next bytes, which begin at the given offset. Returns zero if the source fails.</param>
/// <param name="Source">The file or the stream.</param>
internal sealed record BootstrapBody(Func<Memory<byte>, long, ValueTask<int>> ReadAsync, IDisposable Source) : IDisposable
{
    public void Dispose() => Source.Dispose();
}
