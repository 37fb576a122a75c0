using System.Formats.Tar;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Reads the files of an uncompressed tar archive in place. Nothing is extracted.</summary>
/// <param name="archive">A file, or a <see cref="FileSlice"/> of another archive.</param>
internal sealed class TarFiles(Stream archive) : IArchiveFiles
{
    private const int MaxEntries = 50_000;
    private const int MaxPathLength = 1024;
    private const int MaxHeaderLength = 1024 * 1024;
    private const int MaxLinks = 8;

    private const string UnpackIt = "Unpack it with tar, and load the folder";

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    public IEnumerable<string> Paths => _entries.Keys;

    /// <summary>Reads all headers.</summary>
    /// <exception cref="InvalidDataException">The archive is cut, corrupt, or has a path that leads outside it.</exception>
    public void ReadHeaders()
    {
        using var stream = FileSlice.Of(archive, 0, archive.Length, MaxHeaderLength);
        using var reader = new TarReader(stream);
        while (ReadHeader(reader) is { } entry)
        {
            if (_entries.Count == MaxEntries || entry.Name.Length > MaxPathLength || entry.LinkName.Length > MaxPathLength)
            {
                throw new InvalidDataException(
                    $"an archive may have {MaxEntries} files, with paths of {MaxPathLength} letters. {UnpackIt}");
            }

            if (entry.Length > stream.Length - entry.DataOffset && entry.Length > 0)
            {
                throw new InvalidDataException($"it is cut off within {ArchivePath.Printable(entry.Name)}");
            }

            if (entry.EntryType is not (TarEntryType.Directory or TarEntryType.GlobalExtendedAttributes))
            {
                _entries[ArchivePath.Resolve("", entry.Name)] = new Entry(entry.EntryType, entry.DataOffset, entry.Length, entry.LinkName);
            }
        }
    }

    public Stream? TryOpen(string path)
    {
        for (var links = 0; links <= MaxLinks; links++)
        {
            switch (_entries.GetValueOrDefault(path))
            {
                case { Type: TarEntryType.SymbolicLink } link:
                    path = ArchivePath.Resolve(ArchivePath.FolderOf(path), link.Target);
                    break;
                case { Type: TarEntryType.HardLink } link:
                    path = ArchivePath.Resolve("", link.Target);
                    break;
                case { Type: TarEntryType.RegularFile or TarEntryType.V7RegularFile } file:
                    return FileSlice.Of(archive, Math.Max(file.Offset, 0), file.Length);
                default:
                    return null;
            }
        }

        throw new InvalidDataException($"the link {ArchivePath.Printable(path)} is part of a loop");
    }

    public bool IsExternalLink(string path)
    {
        try
        {
            TryOpen(path)?.Dispose();
            return false;
        }
        catch (InvalidDataException)
        {
            return true;
        }
    }

    public void Dispose() => archive.Dispose();

    private TarEntry? ReadHeader(TarReader reader)
    {
        try
        {
            return reader.GetNextEntry();
        }
        catch (NotSupportedException sparse) when (sparse.Message.Contains("Sparse", StringComparison.Ordinal))
        {
            throw new InvalidDataException($"it has sparse files, which cannot be read in place. {UnpackIt}", sparse);
        }
        catch (Exception failure) when (failure is EndOfStreamException or InvalidDataException or FormatException or OverflowException
            or NotSupportedException or InvalidOperationException or ArgumentException)
        {
            var problem =
                _entries.Count == 0 ? "it is not a tar archive, plain or compressed with gzip or zstd" : "it is cut off or corrupt";
            throw new InvalidDataException($"{problem} ({ArchivePath.Printable(failure.Message)})", failure);
        }
    }

    private sealed record Entry(TarEntryType Type, long Offset, long Length, string Target);
}
