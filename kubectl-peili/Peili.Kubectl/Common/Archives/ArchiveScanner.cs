using System.Text.Json;

namespace Peili.Kubectl.Common.Archives;

/// <summary>
/// Finds all images in a folder or a tar archive, and in the archives within it. Files are recognised by their content. Each one is a
/// part of a layout, or gives an <see cref="ArchiveOmission"/>.
/// </summary>
internal sealed class ArchiveScanner : IDisposable
{
    private const int MaxNesting = 4;

    /// <summary>The images read their blobs from these.</summary>
    private readonly List<IArchiveFiles> _open = [];

    /// <summary>The bytes to which the current outermost archive may still expand.</summary>
    private long _spoolBudget;

    public Task<ArchiveContents> ScanFolderAsync(string path, CancellationToken cancellationToken)
    {
        var files = new DirectoryFiles(path);
        _open.Add(files);
        return ScanAsync(files, location: "", nesting: 0, cancellationToken);
    }

    /// <summary>Takes over a seekable file.</summary>
    /// <exception cref="InvalidDataException">It is no tar archive, or a broken one.</exception>
    public Task<ArchiveContents> ScanArchiveAsync(FileStream file, CancellationToken cancellationToken) =>
        ScanArchiveAsync(file, location: "", nesting: 0, cancellationToken);

    public void Dispose() => _open.ForEach(files => files.Dispose());

    private static string ExplainCompressor(string program) =>
        $"it is compressed with {program}, and only gzip and zstd can be read. Run {program} -dc FILE | kubectl peili load -";

    private static bool IsInLayout(string path, Dictionary<string, LayoutFolder> layouts)
    {
        for (var folder = ArchivePath.FolderOf(path); ; folder = ArchivePath.FolderOf(folder[..^1]))
        {
            if (layouts.TryGetValue(folder, out var layout) && layout.IsOwnFile(path[folder.Length..]))
            {
                return true;
            }

            if (folder.Length == 0)
            {
                return false;
            }
        }
    }

    /// <summary>Turns the failure of one file or layout into an omission, so that it does not affect the others.</summary>
    private static async Task<ArchiveContents> TryReadAsync(string subject, Func<Task<ArchiveContents>> read)
    {
        var failed = new ArchiveContents();
        try
        {
            return await read();
        }
        catch (Exception failure) when (failure is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            failed.Fail(subject, failure.Message);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The second is thrown for a string that is not valid Unicode.
            failed.Fail(subject, $"an index, manifest or config is not valid JSON ({failure.Message})");
        }

        return failed;
    }

    private static ArchiveContents Skipped(string subject, string reason)
    {
        var contents = new ArchiveContents();
        contents.Skip(subject, reason);
        return contents;
    }

    /// <param name="files">A folder or an archive.</param>
    /// <param name="location">Its path in the outermost one: empty, or with a final slash.</param>
    /// <param name="nesting">The number of archives around the files.</param>
    /// <param name="cancellationToken">Ends the decompression.</param>
    private async Task<ArchiveContents> ScanAsync(IArchiveFiles files, string location, int nesting, CancellationToken cancellationToken)
    {
        var paths = files.Paths.ToHashSet(StringComparer.Ordinal);
        var layouts = LayoutFolder.FindAll(files, paths).ToList();
        var byPath = new SortedDictionary<string, ArchiveContents>(StringComparer.Ordinal);
        foreach (var layout in layouts)
        {
            var subject = ArchivePath.Printable(location + layout.Path).TrimEnd('/');
            var contents = await TryReadAsync(subject, () => Task.FromResult(layout.Read()));
            byPath[layout.Path] = contents is { Images: [], Omissions: [] } ? Skipped(subject, ImageArchive.NoImage) : contents;
            paths.ExceptWith(layout.NamedFiles);
        }

        var folders = layouts.ToDictionary(layout => layout.Path, StringComparer.Ordinal);
        paths.RemoveWhere(path => IsInLayout(path, folders));

        // Docker writes its manifest.json last.
        if (layouts.Count == 0 && nesting > 0 && paths.Count > 0 && paths.All(path => ArchivePath.IsDigestName(path.Split('/')[0])))
        {
            throw new InvalidDataException(ImageArchive.NoIndex);
        }

        foreach (var path in paths)
        {
            var subject = ArchivePath.Printable(location + path);
            byPath[path] = await TryReadAsync(subject, () => ScanFileAsync(files, path, subject, nesting, cancellationToken));
        }

        var all = new ArchiveContents { HasLayout = layouts.Count > 0 };
        foreach (var contents in byPath.Values)
        {
            all.Add(contents);
        }

        return all;
    }

    private async Task<ArchiveContents> ScanFileAsync(
        IArchiveFiles files, string path, string subject, int nesting, CancellationToken cancellationToken)
    {
        if (Path.GetFileName(path).StartsWith('.'))
        {
            return Skipped(subject, "it is hidden");
        }

        // A name decides only whether a file that cannot be read as an archive is a fault.
        var mustBeArchive = ArchivePath.HasArchiveEnding(path);
        if (!mustBeArchive && await ExplainOtherFileAsync(files, path, cancellationToken) is { } reason)
        {
            return Skipped(subject, reason);
        }

        if (nesting == MaxNesting)
        {
            throw new InvalidDataException($"archives may be nested {MaxNesting} deep. Unpack the outer one, and load the folder");
        }

        var stream = files.TryOpen(path) ?? throw new InvalidDataException("it is a broken link, or no regular file");
        var openBefore = _open.Count;
        var contents = await ScanArchiveAsync(stream, $"{subject}/", nesting, cancellationToken);
        if (!contents.IsEmpty)
        {
            return contents;
        }

        _open[openBefore..].ForEach(unused => unused.Dispose());
        _open.RemoveRange(openBefore, _open.Count - openBefore);
        return Skipped(subject, ImageArchive.NoImage);
    }

    /// <summary>Returns why a file is no archive; null if it is one, or may be.</summary>
    private static async Task<string?> ExplainOtherFileAsync(IArchiveFiles files, string path, CancellationToken cancellationToken)
    {
        if (files.IsExternalLink(path))
        {
            return "it is a link that leads outside the archive";
        }

        await using var stream = files.TryOpen(path);
        if (stream is null)
        {
            return "it is a broken link, or no regular file";
        }

        if (Spool.FindForeignCompressor(stream) is { } program)
        {
            // Its content cannot be read, so only its name can tell that it has no image.
            return ArchivePath.NamesOtherContent(path) ? ExplainCompressor(program) : null;
        }

        return await Spool.IsTarAsync(stream, cancellationToken) ? null : "it is no tar archive";
    }

    private async Task<ArchiveContents> ScanArchiveAsync(Stream stream, string location, int nesting, CancellationToken cancellationToken)
    {
        if (nesting == 0)
        {
            _spoolBudget = Spool.LimitFor(stream);
        }

        if (Spool.Detect(stream) != Compression.None)
        {
            await using var compressed = stream;
            stream = await Spool.DecompressAsync(compressed, _spoolBudget, cancellationToken);
            _spoolBudget -= stream.Length;
        }

        var files = new TarFiles(stream);
        _open.Add(files);
        if (stream.Length == 0)
        {
            throw new InvalidDataException("it is empty");
        }

        if (Spool.FindForeignCompressor(stream) is { } program)
        {
            throw new InvalidDataException(ExplainCompressor(program));
        }

        files.ReadHeaders();
        return await ScanAsync(files, location, nesting + 1, cancellationToken);
    }
}
