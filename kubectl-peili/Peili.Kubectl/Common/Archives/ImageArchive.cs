using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>
/// The images of a Docker or OCI archive, of an OCI layout, or of a folder or archive of those. Manifests and configs are verified.
/// Layers are only measured: their receiver has to verify their digests. Memory does not grow with the size of the layers.
/// </summary>
internal sealed class ImageArchive : IDisposable
{
    public const string NoImage = "it contains no container image";
    public const string NoIndex = "it has neither index.json nor manifest.json, so it is cut off or no image";

    private const string UseDockerSave = "Create the archive with docker save; docker export writes only a file system";

    private readonly ArchiveScanner _scanner;

    private ImageArchive(ArchiveScanner scanner, ArchiveContents contents)
    {
        _scanner = scanner;
        Images = [.. contents.Images.DistinctBy(image => (image.Name, image.Target.Digest, PlatformsOf(image)))];
        Omissions = contents.Omissions;

        static string PlatformsOf(ArchiveImage image) => string.Join(',', image.Platforms.Select(platform => platform.Platform));
    }

    /// <summary>One entry for each name, and for each image without a name. Never empty.</summary>
    public IReadOnlyList<ArchiveImage> Images { get; }

    /// <summary>The other entries and files: artifacts, documents, and broken images.</summary>
    public IReadOnlyList<ArchiveOmission> Omissions { get; }

    /// <summary>Opens a directory or a tar archive: plain, gzip or zstd.</summary>
    /// <exception cref="InvalidDataException">It has no valid image; the message names it and the fault.</exception>
    public static Task<ImageArchive> OpenAsync(string path, CancellationToken cancellationToken) => ScanAsync(path, async scanner =>
    {
        if (Directory.Exists(path))
        {
            return await scanner.ScanFolderAsync(path, cancellationToken);
        }

        var file = File.OpenRead(path);
        if (file.CanSeek)
        {
            return await scanner.ScanArchiveAsync(file, cancellationToken);
        }

        await using (file)
        {
            return await scanner.ScanArchiveAsync(await Spool.CopyAsync(file, cancellationToken), cancellationToken);
        }
    });

    /// <summary>Reads a tar archive from a pipe to its end.</summary>
    /// <exception cref="InvalidDataException">It has no valid image; the message has <paramref name="source"/> and the fault.</exception>
    public static Task<ImageArchive> OpenAsync(Stream pipe, string source, CancellationToken cancellationToken) => ScanAsync(
        source, async scanner => await scanner.ScanArchiveAsync(await Spool.CopyAsync(pipe, cancellationToken), cancellationToken));

    /// <summary>Opens a blob of one of the images. Several may be read at once.</summary>
    public Stream Open(Descriptor blob) =>
        Images.FirstOrDefault(image => image.Blobs.Any(own => own.Digest == blob.Digest))?.Source.TryOpen(blob)
        ?? throw new InvalidDataException($"it lacks {blob.Digest}");

    public void Dispose() => _scanner.Dispose();

    private static async Task<ImageArchive> ScanAsync(string source, Func<ArchiveScanner, Task<ArchiveContents>> scan)
    {
        var scanner = new ArchiveScanner();
        try
        {
            var contents = await scan(scanner);
            return contents.Images.Count > 0 ? new ImageArchive(scanner, contents) : throw new InvalidDataException(Explain(contents));
        }
        catch (Exception failure)
        {
            scanner.Dispose();
            if (failure is InvalidDataException)
            {
                throw new InvalidDataException($"cannot read {source}: {failure.Message}", failure);
            }

            throw;
        }
    }

    /// <summary>Says why there is no image.</summary>
    private static string Explain(ArchiveContents contents)
    {
        if (contents.IsEmpty)
        {
            return $"{(contents.HasLayout ? NoImage : NoIndex)}. {UseDockerSave}";
        }

        var faults = contents.Omissions.Where(omission => omission.IsFault);
        return string.Join("; ", faults.Select(fault => fault.Subject.Length == 0 ? fault.Reason : $"{fault.Subject}: {fault.Reason}"));
    }
}
