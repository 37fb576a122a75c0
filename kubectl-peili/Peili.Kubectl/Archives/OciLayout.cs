using System.Text.Json;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Kubectl.Archives;

/// <summary>Reads index.json, which Docker 25 and later, ctr, skopeo, oras and BuildKit write.</summary>
internal static class OciLayout
{
    public const string IndexFile = "index.json";
    public const string ContainerdName = "io.containerd.image.name";
    public const string ReferenceName = "org.opencontainers.image.ref.name";

    public static IEnumerable<ArchiveImage> Read(ArchiveBlobs blobs) => JsonElement.Parse(blobs.ReadFile(IndexFile))
        .Items("manifests")
        .Where(entry => entry.Field("annotations").Text("io.containerd.manifest.subject") is null)
        .Select(entry => new PlatformReader(blobs).Read(NameOf(entry.Field("annotations")), ReadDescriptor(entry)))
        .OfType<ArchiveImage>();

    /// <summary>The standard's annotation is a whole name for some tools, and only a tag for others.</summary>
    private static ImageReference? NameOf(JsonElement annotations)
    {
        var name = annotations.Text(ContainerdName);
        if (name is null && annotations.Text(ReferenceName) is { } reference && reference.AsSpan().ContainsAny('/', ':'))
        {
            name = reference;
        }

        return ImageReference.ParseOrNull(name);
    }

    /// <exception cref="InvalidDataException">The entry has no size or no SHA-256 digest.</exception>
    private static Descriptor ReadDescriptor(JsonElement entry)
    {
        var text = entry.Text("digest") ?? "";
        var size = entry.Field("size");
        if (Digest.TryParse(text, out var digest)
            && size.ValueKind == JsonValueKind.Number && size.TryGetInt64(out var bytes) && bytes >= 0)
        {
            return new Descriptor(entry.Text("mediaType") ?? "", digest, bytes);
        }

        throw new InvalidDataException($"the descriptor of \"{ArchivePath.Printable(text)}\" lacks a size or a SHA-256 digest");
    }
}
