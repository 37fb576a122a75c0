using System.Text.Json;
using Peili.Kubectl.Common.Archives;
using Peili.Oci;

namespace Peili.Kubectl.Features.LoadedImages.Push;

/// <summary>Recognises what clients push beside images.</summary>
internal static class Artifacts
{
    private static readonly string[] s_attachmentTypes = ["spdx", "cyclonedx", "syft", "sbom", "in-toto", "cosign", "sigstore", "notary"];

    public static bool IsChart(ManifestDocument manifest) =>
        manifest.Config?.MediaType.StartsWith("application/vnd.cncf.helm.", StringComparison.Ordinal) == true;

    /// <summary>Returns true for a signature, an SBOM or an attestation, and for an index of those under the tag of their image.</summary>
    public static bool IsAttachment(ImageReference name, ManifestDocument manifest, ReadOnlyMemory<byte> json)
    {
        var hasImageTag = name.Tag?.StartsWith("sha256-", StringComparison.Ordinal) == true && ArchivePath.IsDigestName(name.Tag[7..]);
        if (manifest.IsIndex)
        {
            return hasImageTag && manifest.Entries.All(entry => entry.Platform is null);
        }

        using var document = JsonDocument.Parse(json);
        var artifactType = document.RootElement.TryGetProperty("artifactType", out var value) ? value.GetRawText() : "";
        return hasImageTag || IsAttachmentType(artifactType) || manifest.Children.Any(blob => IsAttachmentType(blob.MediaType));

        static bool IsAttachmentType(string mediaType) =>
            s_attachmentTypes.Any(type => mediaType.Contains(type, StringComparison.OrdinalIgnoreCase));
    }

    /// <summary>Returns true for a name such as app:1-arm64, from which a client goes on to make an index.</summary>
    public static bool IsNamedForItsPlatform(ArchiveImage image)
    {
        var words = ImageSelection.ShortNameOf(image.Name!).Split('/', ':', '-', '_', '.');
        return image.Platforms.All(platform => SpellingsOf(platform.Platform.Architecture)
            .Any(spelling => words.Contains(spelling, StringComparer.OrdinalIgnoreCase)));
    }

    private static string[] SpellingsOf(string architecture) => architecture switch
    {
        "amd64" => ["amd64", "x86", "x64"],
        "arm64" => ["arm64", "arm64v8", "arm", "aarch64"],
        "arm" => ["arm", "armv6", "armv7", "arm32v6", "arm32v7", "armhf"],
        _ => [architecture],
    };
}
