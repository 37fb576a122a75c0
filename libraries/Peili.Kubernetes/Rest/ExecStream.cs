using System.Net.WebSockets;
using System.Text.Json;
using Peili.Kubernetes.Serialization;

namespace Peili.Kubernetes.Rest;

/// <summary>
/// Standard input and output of a command in a container. The first byte of each WebSocket message is its channel. One read and one write
/// may run at the same time. A command that fails ends the output with an <see cref="IOException"/>.
/// </summary>
/// <param name="connection">The connection after the upgrade.</param>
internal sealed class ExecStream(Stream connection) : Stream
{
    public const string Protocol = "v4.channel.k8s.io";

    private const byte InputChannel = 0;
    private const byte OutputChannel = 1;
    private const byte StatusChannel = 3;
    private const int BufferSize = 32 * 1024;

    private readonly WebSocket _socket = WebSocket.CreateFromStream(connection, new WebSocketCreationOptions());
    private readonly byte[] _sending = new byte[1 + BufferSize];
    private readonly byte[] _receiving = new byte[1 + BufferSize];
    private ReadOnlyMemory<byte> _unread;
    private byte? _channel;
    private bool _hasEnded;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        try
        {
            while (_unread.IsEmpty && !_hasEnded)
            {
                await ReceiveAsync(cancellationToken);
            }
        }
        catch (Exception exception) when (exception is WebSocketException or JsonException)
        {
            throw new IOException($"the connection to the container broke: {exception.Message}", exception);
        }

        var count = Math.Min(buffer.Length, _unread.Length);
        _unread[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        _sending[0] = InputChannel;
        try
        {
            for (var offset = 0; offset < buffer.Length; offset += BufferSize)
            {
                var part = buffer.Slice(offset, Math.Min(BufferSize, buffer.Length - offset));
                part.CopyTo(_sending.AsMemory(1));
                var message = _sending.AsMemory(0, 1 + part.Length);
                await _socket.SendAsync(message, WebSocketMessageType.Binary, endOfMessage: true, cancellationToken);
            }
        }
        catch (WebSocketException exception)
        {
            throw new IOException($"the connection to the container broke: {exception.Message}", exception);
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
        if (disposing)
        {
            _socket.Dispose();
        }

        base.Dispose(disposing);
    }

    private async Task ReceiveAsync(CancellationToken cancellationToken)
    {
        var received = await _socket.ReceiveAsync(_receiving.AsMemory(), cancellationToken);
        _hasEnded = received.MessageType == WebSocketMessageType.Close;
        var data = _receiving.AsMemory(0, received.Count);
        if (_channel is null && !data.IsEmpty)
        {
            _channel = data.Span[0];
            data = data[1..];
        }

        if (_channel == OutputChannel)
        {
            _unread = data;
        }
        else if (_channel == StatusChannel && !data.IsEmpty)
        {
            await EndAsync(data, received.EndOfMessage, cancellationToken);
        }

        if (received.EndOfMessage)
        {
            _channel = null;
        }
    }

    /// <summary>Reads the rest of the command's Status, which must fit into the buffer.</summary>
    private async Task EndAsync(ReadOnlyMemory<byte> start, bool isComplete, CancellationToken cancellationToken)
    {
        _hasEnded = true;
        start.CopyTo(_receiving);
        var length = start.Length;
        while (!isComplete && length < _receiving.Length)
        {
            var received = await _socket.ReceiveAsync(_receiving.AsMemory(length), cancellationToken);
            length += received.Count;
            isComplete = received.EndOfMessage;
        }

        using var status = JsonFields.Parse(_receiving.AsMemory(0, length));
        if (status.RootElement.Text("status") != "Success")
        {
            throw new IOException(status.RootElement.Text("message") ?? "the command failed");
        }
    }
}
