using System.Text.Json;
using Peili.Oci;

namespace Peili.Kubectl.Archives;

/// <summary>
/// The images of a Docker or OCI archive, or of an OCI layout. Manifests and configs are verified. Layers are only measured: their
/// receiver has to verify their digests. Memory does not grow with the size of the layers.
/// </summary>
internal sealed class ImageArchive : IDisposable
{
    public const string UseDockerSave = "Create the archive with docker save; docker export writes only a file system";

    private readonly IArchiveFiles _files;
    private readonly ArchiveBlobs _blobs;

    private ImageArchive(IArchiveFiles files)
    {
        var index = files.Paths.Where(path => Path.GetFileName(path) is OciLayout.IndexFile or DockerLayout.ManifestFile)
            .OrderBy(path => path.Count('/')).ThenBy(path => path, StringComparer.Ordinal).FirstOrDefault()
            ?? throw new InvalidDataException(
                $"it has neither index.json nor manifest.json, so it is cut off or no image. {UseDockerSave}");
        _files = files;
        _blobs = new ArchiveBlobs(files, ArchivePath.FolderOf(index));
        var hasDockerManifest = files.Paths.Contains(ArchivePath.FolderOf(index) + DockerLayout.ManifestFile, StringComparer.Ordinal);
        var contents = new ArchiveContents();
        if (Path.GetFileName(index) == OciLayout.IndexFile)
        {
            OciLayout.Read(_blobs, hasDockerManifest, contents);
        }

        var isEmpty = contents.Images.Count == 0 && !contents.Omissions.Exists(omission => omission.IsFault);
        if (isEmpty && hasDockerManifest && !SkopeoDirectory.TryRead(_blobs, contents))
        {
            DockerLayout.Read(_blobs, contents);
        }

        // Some tools give an image's name to its signatures too.
        var names = contents.Images.Select(image => image.Name?.ToString()).ToHashSet(StringComparer.Ordinal);
        Images = [.. contents.Images.DistinctBy(image => (image.Name, image.Target.Digest))];
        Omissions = [.. contents.Omissions.Where(omission => omission.IsFault || !names.Contains(omission.Subject))];
        if (Images.Count == 0)
        {
            var fault = Omissions.FirstOrDefault(omission => omission.IsFault);
            throw new InvalidDataException(fault?.Reason ?? $"it contains no container image. {UseDockerSave}");
        }
    }

    /// <summary>One entry for each name, and for each image without a name. Never empty.</summary>
    public IReadOnlyList<ArchiveImage> Images { get; }

    /// <summary>The other entries: artifacts, and broken images.</summary>
    public IReadOnlyList<ArchiveOmission> Omissions { get; }

    /// <summary>Opens a directory or a tar archive: plain, gzip or zstd.</summary>
    /// <exception cref="InvalidDataException">It is no valid archive; the message names it and the fault.</exception>
    public static Task<ImageArchive> OpenAsync(string path, CancellationToken cancellationToken) => ExplainAsync(path, async () =>
    {
        if (Directory.Exists(path))
        {
            return new ImageArchive(new DirectoryFiles(path));
        }

        var file = File.OpenRead(path);
        if (file.CanSeek)
        {
            return await OpenFileAsync(file, cancellationToken);
        }

        await using (file)
        {
            return await OpenFileAsync(await Spool.CopyAsync(file, cancellationToken), cancellationToken);
        }
    });

    /// <summary>Reads a tar archive from a pipe to its end.</summary>
    /// <exception cref="InvalidDataException">It is no valid archive; the message has <paramref name="source"/> and the fault.</exception>
    public static Task<ImageArchive> OpenAsync(Stream pipe, string source, CancellationToken cancellationToken) =>
        ExplainAsync(source, async () => await OpenFileAsync(await Spool.CopyAsync(pipe, cancellationToken), cancellationToken));

    /// <summary>Opens a blob of one of the images. Several may be read at once.</summary>
    public Stream Open(Descriptor blob) => _blobs.Open(blob);

    public void Dispose() => _files.Dispose();

    private static async Task<ImageArchive> OpenFileAsync(FileStream file, CancellationToken cancellationToken)
    {
        if (Spool.Detect(file) != Compression.None)
        {
            await using var compressed = file;
            file = await Spool.DecompressAsync(compressed, cancellationToken);
        }

        var files = new TarFiles(file);
        try
        {
            if (Spool.FindForeignCompressor(file) is { } program)
            {
                throw new InvalidDataException(
                    $"it is compressed with {program}, and only gzip and zstd can be read. Run {program} -dc FILE | kubectl peili load -");
            }

            files.ReadHeaders();
            return new ImageArchive(files);
        }
        catch
        {
            files.Dispose();
            throw;
        }
    }

    private static async Task<ImageArchive> ExplainAsync(string source, Func<Task<ImageArchive>> open)
    {
        try
        {
            return await open();
        }
        catch (InvalidDataException failure)
        {
            throw new InvalidDataException($"cannot read {source}: {failure.Message}", failure);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // The second is thrown for a string that is not valid Unicode.
            throw new InvalidDataException(
                $"cannot read {source}: an index, manifest or config is not valid JSON ({failure.Message})", failure);
        }
    }
}
