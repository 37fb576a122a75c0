using System.Buffers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;

namespace Peili.NodeAgent.Peers;

/// <summary>
/// Reads all that a socket has at once. SslStream asks for one record of 16 KiB at a time, and each read that finds the socket empty
/// puts the process to sleep.
/// </summary>
internal sealed class WideReadStream(Socket socket) : NetworkStream(socket, ownsSocket: true)
{
    private const int Width = 256 * 1024;

    /// <summary>A read of this size gains nothing from the buffer.</summary>
    private const int Wide = 64 * 1024;

    private byte[]? _buffer;
    private int _start;
    private int _end;

    /// <summary>Connects as the HTTP client would.</summary>
    public static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            return new WideReadStream(socket);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        _buffer is not null ? new(Take(buffer.Span))
        : buffer.Length is 0 or >= Wide ? base.ReadAsync(buffer, cancellationToken)
        : FillAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(Span<byte> buffer) => _buffer is not null ? Take(buffer) : base.Read(buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> FillAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // A connection that waits holds no memory.
        var read = await base.ReadAsync(Memory<byte>.Empty, cancellationToken);
        var wide = ArrayPool<byte>.Shared.Rent(Width);
        try
        {
            read = await base.ReadAsync(wide, cancellationToken);
        }
        finally
        {
            if (read == 0)
            {
                ArrayPool<byte>.Shared.Return(wide);
            }
        }

        if (read == 0)
        {
            return 0;
        }

        (_buffer, _start, _end) = (wide, 0, read);
        return Take(buffer.Span);
    }

    private int Take(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _end - _start);
        _buffer.AsSpan(_start, count).CopyTo(buffer);
        _start += count;
        if (_start == _end)
        {
            ArrayPool<byte>.Shared.Return(_buffer!);
            _buffer = null;
        }

        return count;
    }
}
