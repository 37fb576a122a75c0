using System.Security.Cryptography;
using Microsoft.Win32.SafeHandles;

namespace Peili.Fetching.Tests.Simulation;

/// <summary>A manifest, config or layer. All nodes and tests share its bytes and its file, so that a transfer writes nothing.</summary>
internal sealed class Blob(ReadOnlyMemory<byte> bytes, ContentKind kind)
{
    private SafeFileHandle? _file;

    public ReadOnlyMemory<byte> Bytes => bytes;

    public int Length => bytes.Length;

    public ContentKind Kind => kind;

    public Digest Digest { get; } = Digest.Of(SHA256.HashData(bytes.Span));

    public Descriptor Descriptor => new("application/octet-stream", Digest, Length);

    /// <summary>Creates a file without a name, which no crash can leave behind.</summary>
    public static SafeFileHandle CreateFile(ReadOnlySpan<byte> content)
    {
        var path = Path.GetTempFileName();
        var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite);
        File.Delete(path);
        RandomAccess.Write(file, content, 0);
        return file;
    }

    /// <summary>Returns a handle whose disposal leaves the file open.</summary>
    public static SafeFileHandle Borrow(SafeFileHandle file) => new(file.DangerousGetHandle(), ownsHandle: false);

    /// <summary>Opens an intact copy.</summary>
    public SafeFileHandle Open() => Borrow(_file ??= CreateFile(bytes.Span));
}
