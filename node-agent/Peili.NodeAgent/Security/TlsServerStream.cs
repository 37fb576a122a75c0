using System.IO.Pipelines;
using System.Net.Sockets;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Peili.NodeAgent.Security;

/// <summary>A connection that a peer began. Kestrel reads its socket; records go directly to it, and not through Kestrel's pipe of 4 KiB blocks.</summary>
/// <param name="session">Encrypts.</param>
/// <param name="connection">The connection below TLS.</param>
internal sealed class TlsServerStream(TlsSession session, ConnectionContext connection)
    : TlsStream(session, connection.Transport.Input.AsStream(leaveOpen: true), new NetworkStream(connection.Features.Get<IConnectionSocketFeature>()!.Socket), Width)
{
    /// <summary>Requests are small.</summary>
    private const int Width = 4 * 1024;

    private bool _isOver;

    /// <summary>Serves a connection under TLS. It ends where the handshake fails, or takes longer than <paramref name="patience"/>.</summary>
    public static async Task ServeAsync(ConnectionContext connection, MutualTls tls, TimeSpan patience, ConnectionDelegate next)
    {
        var transport = connection.Transport;
        await using var stream = new TlsServerStream(tls.Accept(connection), connection);
        using (var deadline = CancellationTokenSource.CreateLinkedTokenSource(connection.ConnectionClosed))
        {
            deadline.CancelAfter(patience);
            try
            {
                await stream.ShakeHandsAsync(deadline.Token);
            }
            catch (Exception exception) when (exception is AuthenticationException or IOException or OperationCanceledException or ObjectDisposedException)
            {
                // Whoever was refused is counted; the others are port scanners, health checkers, and peers that did not believe this one.
                return;
            }
        }

        tls.Remember(connection);
        var pool = connection.Features.Get<IMemoryPoolFeature>()?.MemoryPool;
        var pipes = new Pipes(
            PipeReader.Create(stream, new StreamPipeReaderOptions(pool, leaveOpen: true, useZeroByteReads: true)),
            PipeWriter.Create(stream, new StreamPipeWriterOptions(pool, leaveOpen: true)));
        connection.Transport = pipes;
        try
        {
            await next(connection);
        }
        finally
        {
            await pipes.Input.CompleteAsync();
            await pipes.Output.CompleteAsync();
            connection.Transport = transport;
        }
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (_isOver)
        {
            // Lets others see it.
            await Task.Yield();
            return;
        }

        try
        {
            await base.WriteAsync(buffer, cancellationToken);
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            // A client that leaves is everyday business: its request is aborted, and nothing fails. Kestrel would keep what was not written, and go on.
            _isOver = true;
            connection.Abort(new ConnectionAbortedException(exception.Message, exception));
        }
    }

    private sealed record Pipes(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
