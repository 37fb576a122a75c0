using Peili.Oci;

namespace Peili.Delivery.Images;

/// <summary>Reads a blob from start to end. It holds no bytes itself, so the caller's buffer bounds the memory of a copy.</summary>
/// <param name="blob">The blob.</param>
/// <param name="read">Its source.</param>
/// <param name="onRead">Receives the length of each read.</param>
internal sealed class BlobStream(Descriptor blob, ReadBlob read, Action<int> onRead) : Stream
{
    private long _position;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => blob.Size;

    public override long Position
    {
        get => _position;
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var count = (int)Math.Min(buffer.Length, blob.Size - _position);
        await read(blob, _position, buffer[..count], cancellationToken);
        _position += count;
        onRead(count);
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Flush()
    {
    }
}
