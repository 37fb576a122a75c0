using System.Security.Cryptography;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>A pushed blob in a temporary file. <see cref="PushBuffer"/> decides how long it lives.</summary>
internal sealed class BufferedBlob : IDisposable
{
    private readonly FileStream _file = Spool.CreateFile();
    private readonly IncrementalHash _hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);

    /// <summary>The name of its upload.</summary>
    public string Id { get; } = Guid.NewGuid().ToString();

    public long Size { get; private set; }

    /// <summary>The bytes that count towards the buffer's limit. They are reserved before they are written.</summary>
    public long Reserved { get; set; }

    /// <summary>The requests and loads that use it.</summary>
    public int Users { get; set; }

    /// <summary>The timestamp of its last use.</summary>
    public long UsedAt { get; set; }

    /// <summary>True if no push needs it any more. It can be read back until its room is needed.</summary>
    public bool IsExpendable { get; set; }

    /// <summary>True if it is to go with its last user.</summary>
    public bool IsRemoved { get; set; }

    public void Append(ReadOnlySpan<byte> block)
    {
        Spool.Write(_file, block);
        _hash.AppendData(block);
        Size += block.Length;
    }

    public Digest ComputeDigest() => Digest.Of(_hash.GetCurrentHash());

    public Stream Open() => new FileSlice(_file.SafeFileHandle, 0, Size);

    public void Dispose()
    {
        _file.Dispose();
        _hash.Dispose();
    }
}
