using System.Text.Json;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Kubectl.Archives;

/// <summary>Reads index.json, which Docker 25 and later, ctr, crane, skopeo, oras and BuildKit write.</summary>
internal static class OciLayout
{
    public const string IndexFile = "index.json";
    public const string ContainerdName = "io.containerd.image.name";
    public const string ReferenceName = "org.opencontainers.image.ref.name";

    /// <summary>Zarf puts the image's own name here. Other tools name the base image, and put its digest beside it.</summary>
    private const string BaseName = "org.opencontainers.image.base.name";

    /// <param name="blobs">The archive.</param>
    /// <param name="isFromDocker">Docker saves an image without a name only if the user has asked for that image.</param>
    /// <param name="contents">Receives the entries.</param>
    public static void Read(ArchiveBlobs blobs, bool isFromDocker, ArchiveContents contents)
    {
        var entries = JsonElement.Parse(blobs.ReadFile(IndexFile)).Items("manifests")
            .Where(entry => entry.Field("annotations").Text("io.containerd.manifest.subject") is null)
            .Select(entry => (Json: entry, Name: NameOf(entry.Field("annotations"))))
            .ToList();
        var hasNames = entries.Exists(entry => entry.Name is not null);
        var sameName = entries.ToLookup(entry => entry.Name);
        foreach (var (entry, name) in entries)
        {
            var subject = name?.ToString() ?? ArchivePath.Printable(entry.Text("digest") ?? "an entry");
            var isAnonymous = name is null && entry.Field("annotations").Text(ReferenceName) is null;

            // Tools leave such entries behind when they move a name, and add them for the parts of an image.
            if (isAnonymous && hasNames && !isFromDocker)
            {
                contents.Skip(subject, "it has no name");
            }
            else if (sameName[name].Skip(1).Any() && IsAbsent(blobs, entry))
            {
                contents.Skip(subject, "the archive lists it, but lacks it");
            }
            else if (contents.TryRead(subject, () => new PlatformReader(blobs).Read(name, ReadDescriptor(entry))) is { } image)
            {
                contents.Images.Add(image);
            }
        }
    }

    /// <summary>The standard's annotation is a whole name for some tools, and only a tag for others.</summary>
    private static ImageReference? NameOf(JsonElement annotations)
    {
        var name = annotations.Text(ContainerdName);
        if (name is null && annotations.Text(ReferenceName) is { } reference && reference.AsSpan().ContainsAny('/', ':'))
        {
            name = reference;
        }

        if (name is null && annotations.Text("org.opencontainers.image.base.digest") is null)
        {
            name = annotations.Text(BaseName);
        }

        return ImageReference.ParseOrNull(name);
    }

    private static bool IsAbsent(ArchiveBlobs blobs, JsonElement entry)
    {
        using var content = Digest.TryParse(entry.Text("digest"), out var digest) ? blobs.TryOpen(new Descriptor("", digest, 0)) : null;
        return content is null;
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
