using System.Runtime.InteropServices;
using System.Text.Json;

namespace Peili.Containerd;

/// <summary>Checks which parts of an image are in the content store for one architecture of Linux.</summary>
/// <param name="store">The manifests and configs.</param>
/// <param name="contains">Returns true if the namespace has a blob.</param>
/// <param name="architecture">The architecture as OCI names it, such as <c>amd64</c>.</param>
public sealed class PlatformContent(ContentStore store, Func<Digest, bool> contains, string architecture)
{
    private const int MaxIndexDepth = 4;

    /// <summary>The architecture of this node, as OCI names it.</summary>
    public static string NodeArchitecture { get; } =
        RuntimeInformation.OSArchitecture is var own && own == Architecture.X64 ? "amd64" : own.ToString().ToLowerInvariant();

    /// <summary>Checks the image of a manifest or index.</summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public ImageCompleteness Check(Digest target) => Check(target, MaxIndexDepth);

    private static JsonElement? Property(JsonElement element, string name, JsonValueKind kind) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value) && value.ValueKind == kind ? value : null;

    private static string? Text(JsonElement element, string name) => Property(element, name, JsonValueKind.String)?.GetString();

    private static Digest? DigestOf(JsonElement descriptor) => Digest.TryParse(Text(descriptor, "digest"), out var digest) ? digest : null;

    private ImageCompleteness Check(Digest digest, int depth)
    {
        using var document = depth > 0 ? Read(digest) : null;
        if (document?.RootElement is not { } root)
        {
            return ImageCompleteness.OtherPlatform;
        }

        if (Property(root, "manifests", JsonValueKind.Array) is { } manifests)
        {
            return manifests.EnumerateArray()
                .Where(entry => Property(entry, "platform", JsonValueKind.Object) is not { } platform || Matches(platform))
                .Select(DigestOf).OfType<Digest>().Distinct()
                .Select(child => Check(child, depth - 1)).DefaultIfEmpty(ImageCompleteness.OtherPlatform).Max();
        }

        using var config = Property(root, "config", JsonValueKind.Object) is { } descriptor && DigestOf(descriptor) is { } named
            ? Read(named)
            : null;
        if (config is not null && !Matches(config.RootElement))
        {
            return ImageCompleteness.OtherPlatform;
        }

        // Layers with other digests than SHA-256 are not mirrored.
        var layers = Property(root, "layers", JsonValueKind.Array)?.EnumerateArray().Select(DigestOf) ?? [];
        return config is not null && layers.All(layer => layer is { } known && contains(known))
            ? ImageCompleteness.Complete
            : ImageCompleteness.Partial;
    }

    /// <summary>An artifact's config names no platform, and fits every node.</summary>
    private bool Matches(JsonElement platform) =>
        (Text(platform, "os") ?? "linux") is "linux" or ""
        && Text(platform, "architecture") switch
        {
            null or "" => true,
            "x86_64" => architecture == "amd64",
            "aarch64" => architecture == "arm64",
            var other => architecture == other,
        };

    private JsonDocument? Read(Digest digest)
    {
        try
        {
            return contains(digest) && store.TryReadBlob(digest, Manifest.MaxLength) is { } json ? JsonDocument.Parse(json) : null;
        }
        catch (JsonException)
        {
            // Not a manifest or config that containerd could use.
            return null;
        }
    }
}
