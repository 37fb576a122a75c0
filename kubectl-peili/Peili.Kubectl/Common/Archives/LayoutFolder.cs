using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>A folder in one of the formats of images: an OCI layout, an unpacked Docker archive, or a directory of skopeo.</summary>
internal sealed class LayoutFolder
{
    private const string BlobsFolder = "blobs/sha256/";

    private static readonly string[] s_ownFiles = [OciLayout.IndexFile, DockerLayout.ManifestFile, "oci-layout", "repositories", "version"];

    private readonly ArchiveBlobs _blobs;
    private readonly bool _hasIndex;
    private readonly bool _hasManifest;

    private LayoutFolder(IArchiveFiles files, string path, bool hasIndex, bool hasManifest)
    {
        _blobs = new ArchiveBlobs(files, path);
        _hasIndex = hasIndex;
        _hasManifest = hasManifest;
        Path = path;
    }

    /// <summary>Empty, or with a final slash.</summary>
    public string Path { get; }

    /// <summary>The files that a Docker archive names, once it is read.</summary>
    public IEnumerable<string> NamedFiles => _blobs.AddedPaths;

    /// <summary>Finds the layouts among the files, also those that have lost their index.</summary>
    public static IEnumerable<LayoutFolder> FindAll(IArchiveFiles files, IReadOnlySet<string> paths)
    {
        var withBlobs = paths.Select(ArchivePath.FolderOf)
            .Where(folder => $"/{folder}".EndsWith($"/{BlobsFolder}", StringComparison.Ordinal))
            .Select(folder => folder[..^BlobsFolder.Length]);
        var withFiles = paths.Where(path => IsLayoutFile(files, path)).Select(ArchivePath.FolderOf);
        return withBlobs.Union(withFiles, StringComparer.Ordinal).Select(folder => new LayoutFolder(
            files, folder, paths.Contains(folder + OciLayout.IndexFile), paths.Contains(folder + DockerLayout.ManifestFile)));
    }

    /// <summary>Returns true if this layout's format has a file of this path, relative to the layout.</summary>
    public bool IsOwnFile(string path)
    {
        var parts = path.Split('/');
        if (s_ownFiles.Contains(path, StringComparer.Ordinal) || parts[0] is "blobs" or "ingest")
        {
            return true;
        }

        return _hasManifest && (ArchivePath.IsDigestName(parts[0]) || parts is [_, "VERSION" or "json" or "layer.tar"]);
    }

    /// <exception cref="InvalidDataException">The index is missing or broken.</exception>
    public ArchiveContents Read()
    {
        if (!_hasIndex && !_hasManifest)
        {
            throw new InvalidDataException(ImageArchive.NoIndex);
        }

        var contents = new ArchiveContents();
        if (_hasIndex)
        {
            OciLayout.Read(_blobs, _hasManifest, contents);
        }

        if (contents.IsEmpty && _hasManifest && !SkopeoDirectory.TryRead(_blobs, contents))
        {
            DockerLayout.Read(_blobs, contents);
        }

        // Some tools give an image's name to its signatures too.
        var names = contents.Images.Select(image => image.Name?.ToString()).ToHashSet(StringComparer.Ordinal);
        var result = new ArchiveContents();
        result.Images.AddRange(contents.Images.Select(image => image with { Name = image.Name ?? NameFromPath() }));
        result.Omissions.AddRange(contents.Omissions.Select(omission =>
            names.Contains(omission.Subject) ? omission with { Subject = $"another entry of {omission.Subject}" } : omission));
        return result;
    }

    /// <summary>Vendors describe their bundles in files named index.json or manifest.json too.</summary>
    private static bool IsLayoutFile(IArchiveFiles files, string path)
    {
        var name = path[ArchivePath.FolderOf(path).Length..];
        if (name is not (OciLayout.IndexFile or DockerLayout.ManifestFile))
        {
            return false;
        }

        using var stream = files.TryOpen(path) ?? Stream.Null;
        var buffer = new byte[Math.Min(stream.Length, Manifest.MaxLength)];
        stream.ReadExactly(buffer);
        var text = buffer.AsSpan();
        if (name == OciLayout.IndexFile)
        {
            return text.IndexOf("\"manifests\""u8) >= 0 && text.IndexOf("\"sha256:"u8) >= 0;
        }

        var isFromDocker = text.IndexOf("\"Config\""u8) >= 0 && text.IndexOf("\"Layers\""u8) >= 0;
        return isFromDocker || (text.IndexOf("\"sha256:"u8) >= 0 && Manifest.DetectMediaType(text) is not null);
    }

    /// <summary>Returns the name that <c>skopeo sync --scoped</c> has made a path of; null if the path ends with no whole name.</summary>
    private ImageReference? NameFromPath()
    {
        var parts = Path.TrimEnd('/').Split('/').SkipWhile(part => !RegistryName.IsRecognized(part));
        return ImageReference.ParseStored(string.Join('/', parts));
    }
}
