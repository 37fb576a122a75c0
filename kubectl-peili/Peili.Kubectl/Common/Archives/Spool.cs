using System.IO.Compression;
using Peili.Terminal;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Turns pipes and compressed archives into temporary files. An archive's index comes last, so one pass is not enough.</summary>
internal static class Spool
{
    private const int BlockSize = 256 * 1024;
    private const int TarHeaderLength = 512;
    private const int TarMagicOffset = 257;

    /// <summary>Images compress to between a half and a fifth. Zeros compress to a thousandth with gzip, and far less with zstd.</summary>
    private const int MaxExpansion = 100;

    private const long MinLimit = 512L * 1024 * 1024;

    /// <summary>Reads the first bytes of a seekable stream, and rewinds it.</summary>
    public static Compression Detect(Stream stream)
    {
        Span<byte> magic = stackalloc byte[4];
        stream.Position = 0;
        var count = stream.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        stream.Position = 0;
        return magic[..count] switch
        {
            [0x1f, 0x8b, ..] => Compression.Gzip,

            // The second is a skippable frame, which pzstd writes first.
            [0x28, 0xb5, 0x2f, 0xfd] or [>= 0x50 and <= 0x5f, 0x2a, 0x4d, 0x18] => Compression.Zstd,
            _ => Compression.None,
        };
    }

    /// <summary>Returns the program that has compressed a seekable stream, if it is a common one that cannot be read here.</summary>
    public static string? FindForeignCompressor(Stream stream)
    {
        Span<byte> magic = stackalloc byte[6];
        stream.Position = 0;
        var count = stream.ReadAtLeast(magic, magic.Length, throwOnEndOfStream: false);
        stream.Position = 0;
        return magic[..count] switch
        {
            [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0x00] => "xz",
            [0x42, 0x5a, 0x68, _, 0x31, 0x41] => "bzip2",
            [0x04, 0x22, 0x4d, 0x18, ..] => "lz4",
            _ => null,
        };
    }

    /// <summary>Reads a seekable stream that is compressed with gzip or zstd, and leaves it open.</summary>
    public static Stream OpenDecompressed(Stream compressed) => Detect(compressed) == Compression.Gzip
        ? new GZipStream(compressed, CompressionMode.Decompress, leaveOpen: true)
        : new DecompressionStream(compressed, leaveOpen: true);

    /// <summary>Copies a stream into a temporary file.</summary>
    public static Task<FileStream> CopyAsync(Stream source, CancellationToken cancellationToken) =>
        CopyAsync(source, long.MaxValue, cancellationToken);

    /// <summary>Returns how far a file may expand, with all archives in it.</summary>
    public static long LimitFor(Stream file) => Math.Max(MinLimit, file.Length * MaxExpansion);

    /// <summary>Decompresses a seekable stream into a temporary file.</summary>
    /// <exception cref="InvalidDataException">It is corrupt, or expands beyond the limit.</exception>
    public static async Task<FileStream> DecompressAsync(Stream compressed, long limit, CancellationToken cancellationToken)
    {
        await using var plain = OpenDecompressed(compressed);
        return await CopyAsync(plain, limit, cancellationToken);
    }

    /// <summary>Returns true if a seekable stream begins with the header of a tar archive, plain or compressed.</summary>
    /// <exception cref="InvalidDataException">Its compressed data cannot be read.</exception>
    public static async Task<bool> IsTarAsync(Stream stream, CancellationToken cancellationToken)
    {
        var header = new byte[TarHeaderLength];
        await using var plain = Detect(stream) == Compression.None ? null : OpenDecompressed(stream);
        var length = 0;
        while (length < header.Length && await ReadAsync(plain ?? stream, header.AsMemory(length), cancellationToken) is > 0 and var count)
        {
            length += count;
        }

        return header.AsSpan(TarMagicOffset).StartsWith("ustar"u8);
    }

    private static async Task<FileStream> CopyAsync(Stream source, long limit, CancellationToken cancellationToken)
    {
        var file = CreateFile();
        try
        {
            var block = new byte[BlockSize];
            while (await ReadAsync(source, block, cancellationToken) is > 0 and var count)
            {
                if (file.Position + count > limit)
                {
                    throw new InvalidDataException($"it expands to more than {ByteCount.Format(limit)}, like a decompression bomb. "
                        + "If you trust it, decompress it first");
                }

                Write(file, block.AsSpan(0, count));
            }

            return file;
        }
        catch
        {
            await file.DisposeAsync();
            throw;
        }
    }

    private static async Task<int> ReadAsync(Stream source, Memory<byte> block, CancellationToken cancellationToken)
    {
        try
        {
            // A read of standard input ignores its token.
            return await source.ReadAsync(block, cancellationToken).AsTask().WaitAsync(cancellationToken);
        }
        catch (ZstdException failure) when (failure.Code == ZSTD_ErrorCode.ZSTD_error_frameParameter_windowTooLarge)
        {
            throw new InvalidDataException(
                "its zstd window is over the limit of 128 MiB. Run zstd -dc --long=31 FILE | kubectl peili load -", failure);
        }
        catch (Exception failure) when (failure is ZstdException or EndOfStreamException or InvalidDataException)
        {
            throw new InvalidDataException($"its compressed data is cut off or corrupt ({failure.Message})", failure);
        }
    }

    public static void Write(FileStream file, ReadOnlySpan<byte> block)
    {
        try
        {
            file.Write(block);
        }
        catch (IOException failure)
        {
            throw new IOException(
                $"cannot buffer the image in {Path.GetTempPath()}: {failure.Message}. Set TMPDIR to a directory with more space",
                failure);
        }
    }

    /// <summary>The file is unlinked at once, so even a killed process leaves nothing.</summary>
    public static FileStream CreateFile()
    {
        var path = Path.GetTempFileName();
        var file = new FileStream(path, FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0);
        File.Delete(path);
        return file;
    }
}
