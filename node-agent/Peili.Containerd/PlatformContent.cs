using System.Runtime.InteropServices;
using System.Text.Json;

namespace Peili.Containerd;

/// <summary>Checks which parts of an image are in the content store for one architecture of Linux.</summary>
/// <param name="read">Returns a manifest or config; null if it is absent.</param>
/// <param name="contains">Returns true if the namespace has a blob.</param>
/// <param name="architecture">The architecture as OCI names it, such as <c>amd64</c>; null for any platform.</param>
public sealed class PlatformContent(Func<Digest, byte[]?> read, Func<Digest, bool> contains, string? architecture)
{
    private const int MaxIndexDepth = 4;

    /// <summary>Reads manifests and configs from a content store.</summary>
    public PlatformContent(ContentStore store, Func<Digest, bool> contains, string? architecture)
        : this(digest => store.TryReadBlob(digest, Manifest.MaxLength), contains, architecture)
    {
    }

    /// <summary>The architecture of this node, as OCI names it.</summary>
    public static string NodeArchitecture { get; } =
        RuntimeInformation.OSArchitecture is var own && own == Architecture.X64 ? "amd64" : own.ToString().ToLowerInvariant();

    /// <summary>
    /// Finds the part of an image that this node has pulled: that of its own platform, or else any, as for an image volume.
    /// An image that cannot be read counts as absent.
    /// </summary>
    public static PlatformImage FindOwn(ContentStore store, ImageStoreSnapshot snapshot, Digest target)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        try
        {
            var own = new PlatformContent(store, snapshot.Contains, NodeArchitecture).Find(target);
            return own == PlatformImage.None ? new PlatformContent(store, snapshot.Contains, architecture: null).Find(target) : own;
        }
        catch (IOException)
        {
            // The watcher logs manifests that it cannot read.
            return PlatformImage.None;
        }
    }

    /// <summary>Returns true if a manifest or index is there, but no image in it for this node's platform.</summary>
    public static bool LacksOwnPlatform(ContentStore store, ImageStoreSnapshot snapshot, Digest target)
    {
        ArgumentNullException.ThrowIfNull(snapshot);
        try
        {
            var content = new PlatformContent(store, snapshot.Contains, NodeArchitecture);
            using var root = content.Read(target);
            return root is not null && content.Find(target) == PlatformImage.None;
        }
        catch (IOException)
        {
            // The watcher logs manifests that it cannot read.
            return false;
        }
    }

    /// <summary>Checks the image of a manifest or index.</summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public ImageCompleteness Check(Digest target) => Find(target).Completeness;

    /// <summary>Finds the platform's part of a manifest or index. Of several, returns the most complete.</summary>
    /// <exception cref="IOException">A blob cannot be read.</exception>
    public PlatformImage Find(Digest target) => Find(target, MaxIndexDepth);

    private static JsonElement? Property(JsonElement element, string name, JsonValueKind kind) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value) && value.ValueKind == kind ? value : null;

    private static string? Text(JsonElement element, string name) => Property(element, name, JsonValueKind.String)?.GetString();

    private static bool IsLinux(JsonElement platform) => Text(platform, "os") is null or "linux" or "";

    private static Digest? DigestOf(JsonElement descriptor) => Digest.TryParse(Text(descriptor, "digest"), out var digest) ? digest : null;

    private static Descriptor? LayerOf(JsonElement descriptor) => DigestOf(descriptor) is not { } digest ? null
        : new Descriptor("", digest, SizeOf(descriptor));

    private static long SizeOf(JsonElement descriptor) =>
        Property(descriptor, "size", JsonValueKind.Number) is { } number && number.TryGetInt64(out var size) ? Math.Max(size, 0) : 0;

    private PlatformImage Find(Digest digest, int depth)
    {
        using var document = depth > 0 ? Read(digest) : null;
        if (document?.RootElement is not { } root)
        {
            return PlatformImage.None;
        }

        if (Property(root, "manifests", JsonValueKind.Array) is { } manifests)
        {
            return manifests.EnumerateArray()
                .Where(entry => Property(entry, "platform", JsonValueKind.Object) is not { } platform || Matches(platform))
                .Select(DigestOf).OfType<Digest>().Distinct()
                .Select(child => Find(child, depth - 1)).MaxBy(image => image.Completeness) ?? PlatformImage.None;
        }

        using var config = Property(root, "config", JsonValueKind.Object) is { } descriptor && DigestOf(descriptor) is { } named
            ? Read(named)
            : null;
        if (config is not null && !Matches(config.RootElement))
        {
            return PlatformImage.None;
        }

        // Layers with other digests than SHA-256 are not mirrored.
        var layers = new List<Descriptor>();
        var isComplete = config is not null;
        foreach (var entry in Property(root, "layers", JsonValueKind.Array)?.EnumerateArray() ?? Enumerable.Empty<JsonElement>())
        {
            var layer = LayerOf(entry);
            isComplete &= layer is not null && contains(layer.Value.Digest);
            if (layer is not null)
            {
                layers.Add(layer.Value);
            }
        }

        return new PlatformImage(isComplete ? ImageCompleteness.Complete : ImageCompleteness.Partial, digest, layers);
    }

    /// <summary>An artifact's config names no platform, and fits every node.</summary>
    private bool Matches(JsonElement platform) => architecture is null || (IsLinux(platform) && HasArchitecture(platform));

    private bool HasArchitecture(JsonElement platform) =>
        Text(platform, "architecture") switch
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
            return contains(digest) && read(digest) is { } json ? JsonDocument.Parse(json) : null;
        }
        catch (JsonException)
        {
            // Not a manifest or config that containerd could use.
            return null;
        }
    }
}
