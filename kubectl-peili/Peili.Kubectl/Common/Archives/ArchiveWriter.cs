using System.Formats.Tar;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Peili.Crds;
using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Writes an OCI archive that also has Docker's manifest.json. The file appears only when it is complete.</summary>
internal sealed class ArchiveWriter : IAsyncDisposable
{
    private readonly string _path;
    private readonly string _temporary;
    private readonly FileStream _file;
    private readonly TarWriter _tar;
    private readonly HashSet<Digest> _written = [];
    private readonly JsonArray _index = [];
    private readonly JsonArray _dockerImages = [];

    public ArchiveWriter(string path)
    {
        _path = path;
        _temporary = $"{path}.{Guid.NewGuid():N}.partial";
        _file = new FileStream(_temporary, FileMode.CreateNew, FileAccess.Write, FileShare.None, bufferSize: 0);
        _tar = new TarWriter(_file, TarEntryFormat.Gnu, leaveOpen: true);
    }

    public bool Contains(Descriptor blob) => _written.Contains(blob.Digest);

    /// <exception cref="InvalidDataException">The content has another digest.</exception>
    public async Task AddBlobAsync(Descriptor blob, Stream content, CancellationToken cancellationToken)
    {
        using var sha256 = SHA256.Create();
        await using var hashed = new CryptoStream(content, sha256, CryptoStreamMode.Read, leaveOpen: true);
        await AddFileAsync(blob.ToLayoutPath(), hashed, cancellationToken);
        if (Digest.Of(sha256.Hash) != blob.Digest)
        {
            throw new InvalidDataException($"the content of {blob.Digest} does not match its digest");
        }

        _written.Add(blob.Digest);
    }

    /// <summary>Names an image. Docker's classic store knows no index, and loads only <paramref name="manifest"/>.</summary>
    public void AddImage(string name, Descriptor target, ManifestDocument manifest, string? formerTag = null)
    {
        var entry = target.ToJson();
        entry["annotations"] = new JsonObject { [OciLayout.ContainerdName] = name, [OciLayout.ReferenceName] = name };
        if (formerTag is not null)
        {
            entry["annotations"]![LoadedImage.FormerTagAnnotation] = formerTag;
        }

        _index.Add((JsonNode)entry);
        _dockerImages.Add((JsonNode)new JsonObject
        {
            ["Config"] = manifest.Config?.ToLayoutPath(),
            ["RepoTags"] = name.Contains('@') ? [] : new JsonArray(JsonValue.Create(name)),
            ["Layers"] = new JsonArray([.. manifest.Layers.Select(layer => JsonValue.Create(layer.ToLayoutPath()))]),
        });
    }

    /// <summary>Writes the indexes. A former file of the name is still there.</summary>
    public async Task CloseAsync(CancellationToken cancellationToken)
    {
        var index = new JsonObject { ["schemaVersion"] = 2, ["mediaType"] = MediaTypes.OciIndex, ["manifests"] = _index };
        await AddJsonAsync("oci-layout", new JsonObject { ["imageLayoutVersion"] = "1.0.0" }, cancellationToken);
        await AddJsonAsync(OciLayout.IndexFile, index, cancellationToken);
        await AddJsonAsync(DockerLayout.ManifestFile, _dockerImages, cancellationToken);
        await _tar.DisposeAsync();
        _file.Flush(flushToDisk: true);
        await _file.DisposeAsync();
    }

    /// <summary>Gives the closed file its name. Returns its size.</summary>
    public long Publish()
    {
        File.Move(_temporary, _path, overwrite: true);
        return new FileInfo(_path).Length;
    }

    public async ValueTask DisposeAsync()
    {
        try
        {
            await _tar.DisposeAsync();
        }
        finally
        {
            await _file.DisposeAsync();
            File.Delete(_temporary);
        }
    }

    private Task AddJsonAsync(string path, JsonNode json, CancellationToken cancellationToken) =>
        AddFileAsync(path, new MemoryStream(Encoding.UTF8.GetBytes(json.ToJsonString())), cancellationToken);

    private Task AddFileAsync(string path, Stream content, CancellationToken cancellationToken) => _tar.WriteEntryAsync(
        new GnuTarEntry(TarEntryType.RegularFile, path) { DataStream = content, ModificationTime = DateTimeOffset.UnixEpoch },
        cancellationToken);
}
