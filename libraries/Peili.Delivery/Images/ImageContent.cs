using System.Security.Cryptography;
using System.Text.Json;
using Peili.Kubernetes.Serialization;

namespace Peili.Delivery.Images;

/// <summary>The blobs of an image for one architecture.</summary>
/// <param name="Index">The index that leads to the manifest; null if the image's name refers to the manifest.</param>
/// <param name="Manifest">The manifest.</param>
/// <param name="Config">Its config. The digest is the image's ID.</param>
/// <param name="Layers">Its layers.</param>
internal sealed record ImageContent(Descriptor? Index, Descriptor Manifest, Descriptor Config, IReadOnlyList<Descriptor> Layers)
{
    private const int MaxManifestSize = 4 * 1024 * 1024;

    /// <summary>The blob that the image's name refers to.</summary>
    public Descriptor Target => Index ?? Manifest;

    /// <summary>All blobs, each before the one that refers to it.</summary>
    public IEnumerable<Descriptor> Blobs => Layers.Concat([Config, Manifest, Target]).Distinct();

    /// <summary>Reads and verifies the index and the manifest below a target.</summary>
    /// <exception cref="DeliveryException">They are damaged, or have no image for the architecture.</exception>
    public static async Task<ImageContent> ReadAsync(
        Descriptor target, string architecture, ReadBlob read, CancellationToken cancellationToken)
    {
        Descriptor? index = null;
        var manifest = target;
        var json = await ReadJsonAsync(target, read, cancellationToken);
        if (json.Field("manifests").ValueKind == JsonValueKind.Array)
        {
            index = target;
            manifest = json.Items("manifests")
                .Where(entry => entry.Field("platform").Text("os") == "linux")
                .Where(entry => entry.Field("platform").Text("architecture") == architecture)
                .Select(ToDescriptor).FirstOrDefault() ?? throw new DeliveryException($"{target.Digest} has no image for {architecture}");
            json = await ReadJsonAsync(manifest, read, cancellationToken);
        }

        return new ImageContent(index, manifest, ToDescriptor(json.Field("config")), [.. json.Items("layers").Select(ToDescriptor)]);
    }

    private static async Task<JsonElement> ReadJsonAsync(Descriptor blob, ReadBlob read, CancellationToken cancellationToken)
    {
        if (blob.Size is <= 0 or > MaxManifestSize)
        {
            throw new DeliveryException($"{blob.Digest} is no manifest: it has {blob.Size} bytes");
        }

        var bytes = new byte[blob.Size];
        await read(blob, 0, bytes, cancellationToken);
        if (blob.Digest != Descriptor.FormatDigest(SHA256.HashData(bytes)))
        {
            throw new DeliveryException($"the content of {blob.Digest} does not match its digest");
        }

        try
        {
            return JsonElement.Parse(bytes);
        }
        catch (JsonException exception)
        {
            throw new DeliveryException($"{blob.Digest} is no manifest: {exception.Message}", exception);
        }
    }

    private static Descriptor ToDescriptor(JsonElement json) =>
        Descriptor.Read(json) ?? throw new DeliveryException("a manifest has a descriptor without a size or a SHA-256 digest");
}
