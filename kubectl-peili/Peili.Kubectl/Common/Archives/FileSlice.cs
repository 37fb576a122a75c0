using Microsoft.Win32.SafeHandles;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Reads a part of a file. Slices of one file do not share a position.</summary>
internal sealed class FileSlice(SafeFileHandle file, long start, long length) : Stream
{
    /// <summary>A longer read fails. TarReader reads an extended header in one piece, whatever length it claims.</summary>
    public int MaxRead { get; init; } = int.MaxValue;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Length => length;

    public override long Position { get; set; }

    private SafeFileHandle File => file;

    private long Start => start;

    /// <summary>Returns a part of a file, or of another slice.</summary>
    public static FileSlice Of(Stream source, long offset, long length, int maxRead = int.MaxValue) => source is FileSlice slice
        ? new FileSlice(slice.File, slice.Start + offset, length) { MaxRead = maxRead }
        : new FileSlice(((FileStream)source).SafeFileHandle, offset, length) { MaxRead = maxRead };

    public override int Read(Span<byte> buffer)
    {
        if (buffer.Length > MaxRead)
        {
            throw new InvalidDataException($"a header has more than {MaxRead} bytes");
        }

        var count = RandomAccess.Read(file, buffer[..(int)Math.Clamp(length - Position, 0, buffer.Length)], start + Position);
        Position += count;
        return count;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        cancellationToken.IsCancellationRequested ? ValueTask.FromCanceled<int>(cancellationToken) : new(Read(buffer.Span));

    public override long Seek(long offset, SeekOrigin origin) => Position = offset + origin switch
    {
        SeekOrigin.Begin => 0,
        SeekOrigin.Current => Position,
        _ => length,
    };

    public override void Flush()
    {
    }

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();
}
