using System.Collections.Immutable;
using System.Runtime.InteropServices;

namespace Peili.Containerd;

/// <summary>What containerd had committed in the namespace when it was last listed. Immutable.</summary>
public sealed class ImageStoreSnapshot
{
    private readonly Lazy<HashSet<string>> _registries;
    private readonly Lazy<string[]> _imageRegistries;

    internal ImageStoreSnapshot(
        ShardedMap<string, Digest> targets, ShardedMap<Digest, Blob> blobs, ShardedMap<Digest, string[]> absentParts)
    {
        TargetMap = targets;
        Blobs = blobs;
        AbsentParts = absentParts;
        _registries = new Lazy<HashSet<string>>(FindRegistries);
        _imageRegistries = new Lazy<string[]>(FindImageRegistries);
    }

    /// <summary>A store without images and blobs.</summary>
    public static ImageStoreSnapshot Empty { get; } = new(new(), new(), new());

    /// <summary>The number of image names.</summary>
    public int Images => Targets.Count;

    /// <summary>Every image name, and what it stands for.</summary>
    public IReadOnlyDictionary<string, Digest> Targets => TargetMap;

    /// <summary>The registries in the image names, with their ports, in lower case and in order.</summary>
    public IReadOnlyList<string> ImageRegistries => _imageRegistries.Value;

    /// <summary>Every committed blob.</summary>
    public IReadOnlyCollection<Digest> Digests => Blobs.Keys;

    /// <summary>What is known of each blob. Not to be changed.</summary>
    internal ShardedMap<Digest, Blob> Blobs { get; }

    internal ShardedMap<string, Digest> TargetMap { get; }

    /// <summary>The blobs that images refer to but the store lacks, with the names of those images.</summary>
    internal ShardedMap<Digest, string[]> AbsentParts { get; }

    /// <summary>Finds what an image name stands for. Names are containerd's own, spelt out: <c>docker.io/library/x:1</c>.</summary>
    public bool TryResolve(string imageName, out Digest target) => Targets.TryGetValue(imageName, out target);

    /// <summary>The size of a blob in bytes; false when it is not here.</summary>
    public bool TryGetSize(Digest digest, out long size)
    {
        var found = Blobs.TryGetValue(digest, out var blob);
        size = blob.Size;
        return found;
    }

    /// <summary>Whether the blob is here.</summary>
    public bool Contains(Digest digest) => Blobs.ContainsKey(digest);

    /// <summary>
    /// The names a blob goes by: every image it is a part of, and <c>host/repository@sha256:..</c> for every repository that
    /// containerd says it was pulled from. Empty when it is not here, or belongs to no image.
    /// </summary>
    public ImmutableArray<string> NamesOf(Digest digest) => Blobs.TryGetValue(digest, out var blob)
        ? [.. blob.ImageNames, .. blob.Sources.Select(source => $"{source}@{digest}")]
        : [];

    /// <summary>Whether anything here is from a registry: an image by its name, or a blob by what containerd says of it, which leaves out the port.</summary>
    public bool HasFrom(string registry) => _registries.Value.Contains(registry);

    /// <summary>The images a blob is a part of; empty when it is not here.</summary>
    public IReadOnlyList<string> ImagesOf(Digest digest) => Blobs.TryGetValue(digest, out var blob) ? blob.ImageNames : [];

    /// <summary>Returns the images that refer to a blob, also if it is not here.</summary>
    public IReadOnlyList<string> ImagesReferringTo(Digest digest) =>
        AbsentParts.TryGetValue(digest, out var names) ? names : ImagesOf(digest);

    /// <summary>Returns the blobs that were added, removed or renamed since an earlier snapshot.</summary>
    public IReadOnlyList<Digest> FindChangedBlobs(ImageStoreSnapshot earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        return Blobs.FindDifferences(earlier.Blobs, static (one, other) => one.IsSameAs(other));
    }

    /// <summary>Returns the image names that were added, removed or retargeted since an earlier snapshot.</summary>
    public IReadOnlyList<string> FindChangedImages(ImageStoreSnapshot earlier)
    {
        ArgumentNullException.ThrowIfNull(earlier);
        return TargetMap.FindDifferences(earlier.TargetMap, static (one, other) => one == other);
    }

    /// <summary>Whether the other says the same in everything.</summary>
    internal bool IsSameAs(ImageStoreSnapshot other) => FindChangedImages(other).Count == 0 && FindChangedBlobs(other).Count == 0;

    private string[] FindImageRegistries()
    {
        var hosts = Targets.Keys.Where(name => name.Contains('/', StringComparison.Ordinal)).Select(name => name.Split('/', 2)[0]);
        return [.. hosts.Select(host => host.ToLowerInvariant()).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
    }

    private HashSet<string> FindRegistries()
    {
        var registries = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var hosts = registries.GetAlternateLookup<ReadOnlySpan<char>>();
        foreach (var name in Targets.Keys.Concat(Blobs.Values.SelectMany(blob => blob.Sources)))
        {
            if (name.IndexOf('/') is > 0 and var slash)
            {
                hosts.Add(name.AsSpan(0, slash));
            }
        }

        return registries;
    }

    /// <summary>What is known of one blob.</summary>
    /// <param name="Size">In bytes.</param>
    /// <param name="ImageNames">The images it is a part of.</param>
    /// <param name="Sources">Where it was pulled from, as <c>host/repository</c>.</param>
    [StructLayout(LayoutKind.Auto)]
    internal readonly record struct Blob(long Size, string[] ImageNames, string[] Sources)
    {
        public bool IsSameAs(Blob other) =>
            Size == other.Size && AreSame(ImageNames, other.ImageNames) && AreSame(Sources, other.Sources);

        private static bool AreSame(string[] one, string[] other) => one == other || one.SequenceEqual(other);
    }
}
