using System.IO.Pipelines;
using System.Net.Sockets;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Peili.NodeAgent.Hosting;

/// <summary>
/// Writes TLS records directly to the socket. Kestrel would first copy each record into a pipe of 4 KiB blocks, which is a seventh of
/// the cost of sending a blob.
/// </summary>
/// <param name="connection">The connection below TLS.</param>
/// <param name="socket">Its socket.</param>
/// <param name="transport">Kestrel's transport. It still reads, and closes the connection.</param>
internal sealed class SocketOutput(ConnectionContext connection, Socket socket, IDuplexPipe transport) : PipeWriter, IDuplexPipe
{
    private bool _isOver;

    public PipeReader Input => transport.Input;

    public PipeWriter Output => this;

    /// <summary>Replaces the output of a connection below TLS.</summary>
    public static void Use(ConnectionContext connection)
    {
        if (connection.Features.Get<IConnectionSocketFeature>() is { } feature)
        {
            connection.Transport = new SocketOutput(connection, feature.Socket, connection.Transport);
        }
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<FlushResult> WriteAsync(ReadOnlyMemory<byte> source, CancellationToken cancellationToken = default)
    {
        if (_isOver)
        {
            // The abort is reported on another thread.
            await Task.Yield();
            return new FlushResult(isCanceled: false, isCompleted: true);
        }

        try
        {
            while (!source.IsEmpty)
            {
                source = source[await socket.SendAsync(source, SocketFlags.None, cancellationToken)..];
            }

            return default;
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // SslStream ignores the result and would continue with the rest of the blob, so the request is aborted here.
            _isOver = true;
            connection.Abort(new ConnectionAbortedException(exception.Message, exception));
            return new FlushResult(isCanceled: false, isCompleted: true);
        }
    }

    // TLS uses WriteAsync alone.
    public override void Advance(int bytes) => transport.Output.Advance(bytes);

    public override Memory<byte> GetMemory(int sizeHint = 0) => transport.Output.GetMemory(sizeHint);

    public override Span<byte> GetSpan(int sizeHint = 0) => transport.Output.GetSpan(sizeHint);

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        transport.Output.FlushAsync(cancellationToken);

    public override void CancelPendingFlush() => transport.Output.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => transport.Output.Complete(exception);
}
