using System.Text.Json;
using Peili.Crds;
using Peili.Kubernetes.Serialization;
using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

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
            .Select(entry => (Json: entry, Name: NameOf(entry.Field("annotations"))))
            .ToList();

        // oras lists the parts of an index beside it.
        if (entries.Count > 1 && entries.Exists(entry => entry.Name is null))
        {
            var parts = FindParts(blobs, entries.Select(entry => entry.Json));
            entries.RemoveAll(entry => entry.Name is null && parts.Contains(entry.Json.Text("digest") ?? ""));
        }

        var hasNames = entries.Exists(entry => entry.Name is not null);
        var sameName = entries.ToLookup(entry => entry.Name);
        foreach (var (entry, name) in entries)
        {
            var subject = name?.ToString() ?? ArchivePath.Printable(entry.Text("digest") ?? "an entry");
            var isAnonymous = name is null && entry.Field("annotations").Text(ReferenceName) is null;

            if (entry.Field("annotations").Text("io.containerd.manifest.subject") is not null)
            {
                contents.Skip(subject, "it is a signature or an attestation");
            }
            else if (isAnonymous && hasNames && !isFromDocker)
            {
                // Tools leave such entries behind when they move a name.
                contents.Skip(subject, "it has no name");
            }
            else if (sameName[name].Skip(1).Any() && IsAbsent(blobs, entry))
            {
                contents.Skip(subject, "the archive lists it, but lacks it");
            }
            else if (contents.TryRead(subject, () => new PlatformReader(blobs).Read(name, ReadDescriptor(entry))) is { } image)
            {
                var formerTag = ImageReference.ParseOrNull(entry.Field("annotations").Text(LoadedImage.FormerTagAnnotation));
                contents.Images.Add(image with { FormerTag = formerTag });
            }
        }
    }

    /// <summary>Returns the digests that the indexes among the entries list. A broken index is reported when it is read.</summary>
    private static HashSet<string> FindParts(ArchiveBlobs blobs, IEnumerable<JsonElement> entries)
    {
        var parts = new HashSet<string>(StringComparer.Ordinal);
        var unread = new Queue<JsonElement>(entries);
        while (unread.TryDequeue(out var entry))
        {
            foreach (var part in ListManifests(blobs, entry).Where(part => parts.Add(part.Text("digest") ?? "")))
            {
                unread.Enqueue(part);
            }
        }

        return parts;
    }

    private static JsonElement[] ListManifests(ArchiveBlobs blobs, JsonElement entry)
    {
        try
        {
            var isManifest = entry.Text("mediaType")?.Contains(".manifest.v", StringComparison.Ordinal) == true;
            return isManifest ? [] : [.. JsonElement.Parse(blobs.ReadVerified(ReadDescriptor(entry))).Items("manifests")];
        }
        catch (Exception failure) when (failure is InvalidDataException or JsonException)
        {
            return [];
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
