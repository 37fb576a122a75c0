using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Finds the blobs of an archive by their digests.</summary>
/// <param name="files">The archive.</param>
/// <param name="folder">The folder with the layout: empty, or with a final slash.</param>
internal sealed class ArchiveBlobs(IArchiveFiles files, string folder) : IBlobSource
{
    /// <summary>Indexes can refer to each other so often that a small archive would never be read to its end.</summary>
    private const int MaxJsonTotal = 64 * 1024 * 1024;

    private readonly Dictionary<Digest, string> _paths = [];
    private readonly Dictionary<Digest, byte[]> _generated = [];
    private long _jsonTotal;

    /// <summary>True if the blobs lie beside the manifest, as skopeo writes a directory.</summary>
    public bool IsFlat { get; set; }

    /// <summary>The files that were added as blobs, by their paths in the archive.</summary>
    public IEnumerable<string> AddedPaths => _paths.Values.Select(path => ArchivePath.Resolve(folder, path));

    /// <summary>Adds a blob that is not at its place in an OCI layout.</summary>
    public void Add(Descriptor blob, string path) => _paths[blob.Digest] = path;

    /// <summary>Adds a blob that the archive does not contain.</summary>
    public void Add(Descriptor blob, byte[] content) => _generated[blob.Digest] = content;

    public Stream? TryOpenFile(string path) => files.TryOpen(ArchivePath.Resolve(folder, path));

    public Stream OpenFile(string path) =>
        TryOpenFile(path) ?? throw new InvalidDataException($"it lacks the file {ArchivePath.Printable(path)}");

    /// <exception cref="InvalidDataException">The file has another size than the descriptor.</exception>
    public bool Contains(Descriptor blob)
    {
        using var stream = TryOpen(blob);
        return stream is null || stream.Length == blob.Size
            ? stream is not null
            : throw new InvalidDataException($"{blob.Digest} has {stream.Length} bytes instead of {blob.Size}");
    }

    public Stream Open(Descriptor blob) => TryOpen(blob) ?? throw new InvalidDataException($"it lacks {blob.Digest}");

    /// <summary>Reads a manifest, an index or a config, and verifies its digest.</summary>
    public byte[] ReadVerified(Descriptor blob)
    {
        using var stream = Open(blob);
        var bytes = ReadSmall(stream, blob.Digest.ToString());
        return ArchiveDescriptors.Describe(blob.MediaType, bytes) == blob
            ? bytes
            : throw new InvalidDataException($"the content of {blob.Digest} does not match its digest");
    }

    /// <summary>Reads a small file, such as index.json.</summary>
    public byte[] ReadFile(string path)
    {
        using var stream = OpenFile(path);
        return ReadSmall(stream, ArchivePath.Printable(path));
    }

    public Stream? TryOpen(Descriptor blob)
    {
        if (_generated.TryGetValue(blob.Digest, out var content))
        {
            return new MemoryStream(content, writable: false);
        }

        return IsFlat
            ? TryOpenFile(blob.Digest.Hex) ?? TryOpenFile($"{blob.Digest.Hex}.manifest.json")
            : TryOpenFile(_paths.GetValueOrDefault(blob.Digest, blob.ToLayoutPath()));
    }

    private byte[] ReadSmall(Stream stream, string name)
    {
        _jsonTotal += stream.Length;
        if (stream.Length > Manifest.MaxLength || _jsonTotal > MaxJsonTotal)
        {
            throw new InvalidDataException(
                $"{name} is too large: manifests and configs may have 4 MiB each, and 64 MiB in one layout. Save fewer images at once");
        }

        var bytes = new byte[stream.Length];
        stream.ReadExactly(bytes);
        return bytes;
    }
}
