using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Peili.AgentApi;

namespace Peili.Fetching.Tests.Features.Placing;

/// <summary>An image with a real index, manifest and config. Its layers have only a size, and unpack to the same.</summary>
internal sealed class ScriptedImage
{
    public const long Megabyte = 1_000_000;

    private readonly Dictionary<Digest, byte[]> _documents = [];

    /// <param name="repository">Its repository, from which its digests follow.</param>
    /// <param name="megabytes">The sizes of its layers.</param>
    public ScriptedImage(string repository, params int[] megabytes)
        : this(repository, [.. megabytes.Select((size, position) => LayerOf($"{repository} {position}", size))])
    {
    }

    public ScriptedImage(string repository, IReadOnlyList<Descriptor> layers)
    {
        Repository = $"registry.test/{repository}";
        Layers = layers;
        var diffIds = layers.Select(layer => $"{layer.Digest}");
        Config = Add("application/vnd.oci.image.config.v1+json", new { rootfs = new { diff_ids = diffIds } });
        Manifest = Add(
            "application/vnd.oci.image.manifest.v1+json",
            new { schemaVersion = 2, config = Describe(Config), layers = layers.Select(Describe) });
        Index = Add("application/vnd.oci.image.index.v1+json", new { schemaVersion = 2, manifests = new[] { Describe(Manifest) } });
    }

    public string Repository { get; }

    public Descriptor Index { get; }

    public Descriptor Manifest { get; }

    public Descriptor Config { get; }

    public IReadOnlyList<Descriptor> Layers { get; }

    public IEnumerable<Descriptor> Blobs => [Index, Manifest, Config, .. Layers];

    /// <summary>The bytes of all blobs but the layers.</summary>
    public IReadOnlyDictionary<Digest, byte[]> Documents => _documents;

    public string ByTag => $"{Repository}:v1";

    public string ByDigest => $"{Repository}@{Index.Digest}";

    /// <summary>The operator's entry for a node that is to keep a copy.</summary>
    public LoadEntry ToLoadEntry() => new()
    {
        Name = ByTag,
        Digest = $"{Index.Digest}",
        MediaType = Index.MediaType,
        TargetSize = Index.Size,
        Manifests = { $"{Manifest.Digest}" },
        Size = Blobs.Sum(blob => blob.Size),
        Resolves = true,
        Keep = true,
    };

    private static Descriptor LayerOf(string name, int megabytes) =>
        new("application/vnd.oci.image.layer.v1.tar", Digest.Of(SHA256.HashData(Encoding.UTF8.GetBytes(name))), megabytes * Megabyte);

    private static object Describe(Descriptor blob) => new { mediaType = blob.MediaType, digest = $"{blob.Digest}", size = blob.Size };

    private Descriptor Add(string mediaType, object document)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(document);
        var digest = Digest.Of(SHA256.HashData(bytes));
        _documents[digest] = bytes;
        return new Descriptor(mediaType, digest, bytes.Length);
    }
}
