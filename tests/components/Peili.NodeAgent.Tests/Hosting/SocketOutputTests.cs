using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Peili.NodeAgent.Hosting;
using Peili.TestSupport;

namespace Peili.NodeAgent.Tests.Hosting;

public sealed class SocketOutputTests
{
    /// <summary>TLS goes on writing after a failure, for as long as the request runs.</summary>
    [Fact]
    public async Task A_client_that_leaves_ends_the_request_at_once()
    {
        var cancellation = TestContext.Current.CancellationToken;
        using var listener = new TcpListener(IPAddress.Loopback, 0);
        listener.Start();
        using var client = new TcpClient();
        await client.ConnectAsync((IPEndPoint)listener.LocalEndpoint, cancellation);
        using var socket = await listener.AcceptSocketAsync(cancellation);
        await using var connection = new DefaultConnectionContext("", new DuplexPipe(), new DuplexPipe());
        connection.Features.Set<IConnectionSocketFeature>(new SocketFeature(socket));
        SocketOutput.Use(connection);
        (await connection.Transport.Output.WriteAsync(new byte[16], cancellation)).IsCompleted.ShouldBeFalse();
        connection.ConnectionClosed.IsCancellationRequested.ShouldBeFalse();

        client.Client.LingerState = new LingerOption(enable: true, seconds: 0);
        client.Close();
        FlushResult written;
        do
        {
            written = await connection.Transport.Output.WriteAsync(new byte[16], cancellation);
        }
        while (!written.IsCompleted);

        await Eventually.IsTrueAsync(() => connection.ConnectionClosed.IsCancellationRequested, "the request is aborted");
        (await connection.Transport.Output.WriteAsync(new byte[16], cancellation)).IsCompleted.ShouldBeTrue();
    }

    private sealed record SocketFeature(Socket Socket) : IConnectionSocketFeature;

    private sealed class DuplexPipe : IDuplexPipe
    {
        private readonly Pipe _pipe = new();

        public PipeReader Input => _pipe.Reader;

        public PipeWriter Output => _pipe.Writer;
    }
}
