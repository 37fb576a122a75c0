namespace Peili.Containerd.Ingests;

/// <summary>The newest bytes on their way to an ingest, in a ring buffer. Its <see cref="GrowingBlob"/> guards it.</summary>
/// <param name="ring">The buffer.</param>
/// <param name="first">The offset of its first byte in the blob.</param>
internal sealed class IngestTail(Memory<byte> ring, long first)
{
    private long _appended;
    private long _flushedUntil;

    private long End => first + _appended;

    public bool Has(long offset) => offset >= first && offset >= End - ring.Length && offset < _flushedUntil;

    /// <summary>Lets readers have all that was appended.</summary>
    public void Flush() => _flushedUntil = End;

    /// <summary>Overwrites the oldest bytes. A reader that has fallen behind continues from the file.</summary>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var room = From(End);
            var count = Math.Min(room.Length, bytes.Length);
            bytes[..count].CopyTo(room);
            bytes = bytes[count..];
            _appended += count;
        }
    }

    /// <summary>Returns the number of bytes copied; 0 if it lacks the offset.</summary>
    public int Read(Span<byte> buffer, long offset)
    {
        if (!Has(offset))
        {
            return 0;
        }

        var rest = From(offset);
        var count = (int)Math.Min(Math.Min(rest.Length, buffer.Length), _flushedUntil - offset);
        rest[..count].CopyTo(buffer);
        return count;
    }

    private Span<byte> From(long offset) => ring.Span[(int)((offset - first) % ring.Length)..];
}
