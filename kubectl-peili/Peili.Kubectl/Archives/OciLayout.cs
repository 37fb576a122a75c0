using System.Text.Json;
using Peili.Delivery.Images;
using Peili.Kubernetes.Serialization;
using ImageReference = Peili.Oci.ImageReference;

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
        .Select(entry => new PlatformReader(blobs).Read(NameOf(entry.Field("annotations")), entry.ToDescriptor()))
        .OfType<ArchiveImage>();

    /// <summary>The standard's annotation is a whole name for some tools, and only a tag for others.</summary>
    private static string? NameOf(JsonElement annotations)
    {
        var name = annotations.Text(ContainerdName);
        if (name is null && annotations.Text(ReferenceName) is { } reference && reference.AsSpan().ContainsAny('/', ':'))
        {
            name = reference;
        }

        return name is null || Descriptor.IsDigest(name) ? null : ImageReference.Normalize(ArchivePath.Printable(name));
    }
}
