using Peili.Containerd.Ingests;

namespace Peili.Containerd;

/// <summary>An open write of one blob into the content store. Disposing an unfinished write deletes its bytes.</summary>
public interface IContentWriter : IAsyncDisposable
{
    /// <summary>The bytes that containerd has written so far; null if they cannot be read.</summary>
    GrowingBlob? Ingest { get; }

    /// <summary>Writes all bytes and commits the blob. It ends early if containerd gets the blob in another way.</summary>
    /// <exception cref="IOException">The content cannot be read or written, or stalls.</exception>
    /// <exception cref="InvalidDataException">The content has another digest.</exception>
    Task CopyFromAsync(Stream content);
}
