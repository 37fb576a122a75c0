using Peili.Oci;

namespace Peili.Kubectl.Common.Archives;

/// <summary>Reads the format dir of skopeo, and docker-dir of Podman. Its manifest.json is the registry's manifest of one image.</summary>
internal static class SkopeoDirectory
{
    /// <summary>Returns false if the archive has another format.</summary>
    public static bool TryRead(ArchiveBlobs blobs, ArchiveContents contents)
    {
        var bytes = blobs.ReadFile(DockerLayout.ManifestFile);
        if (Manifest.DetectMediaType(bytes) is not { } mediaType)
        {
            return false;
        }

        var target = ArchiveDescriptors.Describe(mediaType, bytes);
        blobs.Add(target, bytes);
        blobs.IsFlat = true;
        if (contents.TryRead(target.Digest.ToString(), () => new PlatformReader(blobs).Read(null, target)) is { } image)
        {
            contents.Images.Add(image);
        }

        return true;
    }
}
