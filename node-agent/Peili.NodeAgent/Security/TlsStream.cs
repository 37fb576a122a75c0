using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Authentication;

namespace Peili.NodeAgent.Security;

/// <summary>The bytes that two peers exchange under TLS.</summary>
/// <param name="session">Encrypts them; owned.</param>
/// <param name="input">Where encrypted bytes come from.</param>
/// <param name="output">Where they go.</param>
/// <param name="width">How many are taken at once where there are many. OpenSSL would ask for a record of 16 KiB at a time, and each question that the socket cannot answer puts the process to sleep.</param>
internal abstract class TlsStream(TlsSession session, Stream input, Stream output, int width) : Stream
{
    /// <summary>What is encrypted and sent at once: seven records, which fill a buffer of 128 KiB.</summary>
    private const int Step = 7 * 16 * 1024;

    /// <summary>Whoever reads in such steps is in the middle of a blob.</summary>
    private const int Wide = 64 * 1024;

    /// <summary>What is taken at once by whoever waits for an answer: most are shorter, and large arrays are expensive garbage.</summary>
    private const int Narrow = 16 * 1024;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Proves each end to the other.</summary>
    /// <exception cref="AuthenticationException">One did not believe the other.</exception>
    /// <exception cref="IOException">The connection broke.</exception>
    public async Task ShakeHandsAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            var isDone = session.ShakeHands(out var failure);
            await SendTakenAsync(cancellationToken);
            if (failure is not null)
            {
                throw new AuthenticationException(failure);
            }

            if (isDone)
            {
                return;
            }

            if (!await ReceiveAsync(isWaiting: true, cancellationToken))
            {
                throw new IOException("The other end closed the connection during the handshake.");
            }
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            while (true)
            {
                if (session.Read(buffer.Span) is >= 0 and var read)
                {
                    return buffer.IsEmpty ? 0 : read;
                }

                if (!await ReceiveAsync(buffer.Length < Wide, cancellationToken))
                {
                    return 0;
                }
            }
        }
        catch (ObjectDisposedException exception)
        {
            // Who waits for bytes of another node expects that the connection ends, also by the HTTP client's own doing.
            throw new IOException("The connection was closed.", exception);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        while (!buffer.IsEmpty)
        {
            var step = buffer[..Math.Min(Step, buffer.Length)];
            session.Write(step.Span);
            await SendTakenAsync(cancellationToken);
            buffer = buffer[step.Length..];
        }
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        session.Dispose();
        base.Dispose(disposing);
    }

    /// <summary>Takes what the other end has sent; false when there will be no more.</summary>
    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<bool> ReceiveAsync(bool isWaiting, CancellationToken cancellationToken)
    {
        var read = 0;
        if (isWaiting)
        {
            // A connection that waits holds no memory.
            read = await input.ReadAsync(Memory<byte>.Empty, cancellationToken);
        }

        var received = ArrayPool<byte>.Shared.Rent(isWaiting ? Math.Min(width, Narrow) : width);
        try
        {
            read = await input.ReadAsync(received, cancellationToken);
        }
        finally
        {
            if (read == 0)
            {
                ArrayPool<byte>.Shared.Return(received);
            }
        }

        if (read > 0)
        {
            session.Put(received, read);
        }

        return read > 0;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder))]
    private async ValueTask SendTakenAsync(CancellationToken cancellationToken)
    {
        if (session.Take(out var length) is not { } taken)
        {
            return;
        }

        try
        {
            await output.WriteAsync(taken.AsMemory(0, length), cancellationToken);
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(taken);
        }
    }
}
