using System.Formats.Tar;

namespace Peili.Kubectl.Archives;

/// <summary>Reads the files of an uncompressed tar archive in place. Nothing is extracted.</summary>
internal sealed class TarFiles(FileStream archive) : IArchiveFiles
{
    private const int MaxEntries = 50_000;
    private const int MaxPathLength = 1024;
    private const int MaxHeaderLength = 1024 * 1024;
    private const int MaxLinks = 8;

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);

    public IEnumerable<string> Paths => _entries.Keys;

    /// <summary>Reads all headers.</summary>
    /// <exception cref="InvalidDataException">The archive is cut, corrupt, or has a path that leads outside it.</exception>
    public void ReadHeaders()
    {
        using var stream = new FileSlice(archive.SafeFileHandle, 0, archive.Length) { MaxRead = MaxHeaderLength };
        using var reader = new TarReader(stream);
        while (ReadHeader(reader) is { } entry)
        {
            if (_entries.Count == MaxEntries || entry.Name.Length > MaxPathLength || entry.LinkName.Length > MaxPathLength)
            {
                throw new InvalidDataException($"it has over {MaxEntries} files, or a very long path. {ImageArchive.UseDockerSave}");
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
                    return new FileSlice(archive.SafeFileHandle, Math.Max(file.Offset, 0), file.Length);
                default:
                    return null;
            }
        }

        throw new InvalidDataException($"the link {ArchivePath.Printable(path)} is part of a loop");
    }

    public void Dispose() => archive.Dispose();

    private TarEntry? ReadHeader(TarReader reader)
    {
        try
        {
            return reader.GetNextEntry();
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
