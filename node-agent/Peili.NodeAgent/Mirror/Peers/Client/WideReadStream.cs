using System.Buffers;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Peili.NodeAgent.Common;

namespace Peili.NodeAgent.Mirror.Peers.Client;

/// <summary>
/// Reads all that a socket has at once. SslStream asks for one record of 16 KiB at a time, and each read that finds the socket empty
/// puts the process to sleep. While the memory budget is used up, it reads no more than it is asked for.
/// </summary>
internal sealed class WideReadStream(Socket socket, MemoryBudget memory) : NetworkStream(socket, ownsSocket: true)
{
    private const int Width = 256 * 1024;

    private readonly Lock _lock = new();
    private IMemoryOwner<byte>? _buffer;
    private Memory<byte> _unread;
    private bool _isDisposed;

    /// <summary>Connects as the HTTP client would.</summary>
    public static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, MemoryBudget memory, CancellationToken cancellationToken)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(context.DnsEndPoint, cancellationToken);
            return new WideReadStream(socket, memory);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        !_unread.IsEmpty ? new(Take(buffer.Span))
        : buffer.IsEmpty ? base.ReadAsync(buffer, cancellationToken)
        : FillAsync(buffer, cancellationToken);

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(Span<byte> buffer) => !_unread.IsEmpty ? Take(buffer) : Receive(buffer);

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    protected override void Dispose(bool disposing)
    {
        base.Dispose(disposing);
        lock (_lock)
        {
            _isDisposed = true;
            _buffer?.Dispose();
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> FillAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        // A connection that waits holds no memory.
        _ = await base.ReadAsync(Memory<byte>.Empty, cancellationToken);
        var wide = Socket.Available > buffer.Length ? memory.TryRent(Width) : null;
        if (wide is null)
        {
            return await base.ReadAsync(buffer, cancellationToken);
        }

        // The socket writes into the buffer, so Dispose must not know of it before the read has ended.
        try
        {
            // The bytes are there. After an asynchronous read, an idle socket would keep the budget's whole array alive.
            var read = Receive(wide.Memory.Span);
            lock (_lock)
            {
                ObjectDisposedException.ThrowIf(_isDisposed, this);
                (_buffer, _unread, wide) = (wide, wide.Memory[..read], null);
            }
        }
        finally
        {
            wide?.Dispose();
        }

        return Take(buffer.Span);
    }

    private int Receive(Span<byte> buffer)
    {
        var read = Socket.Receive(buffer, SocketFlags.None, out var error);
        return error == SocketError.Success ? read : throw new IOException("The connection failed.", new SocketException((int)error));
    }

    private int Take(Span<byte> buffer)
    {
        lock (_lock)
        {
            ObjectDisposedException.ThrowIf(_isDisposed, this);
            var count = Math.Min(buffer.Length, _unread.Length);
            _unread.Span[..count].CopyTo(buffer);
            _unread = _unread[count..];
            if (_unread.IsEmpty)
            {
                _buffer!.Dispose();
                (_buffer, _unread) = (null, default);
            }

            return count;
        }
    }
}
