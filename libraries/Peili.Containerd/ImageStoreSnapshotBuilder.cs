using System.Runtime.InteropServices;
using Peili.Containerd.Api;
using Peili.Containerd.Layers;
using Blob = Peili.Containerd.ImageStoreSnapshot.Blob;

namespace Peili.Containerd;

/// <summary>
/// Puts containerd's content and images together. There are tens of thousands of blobs, of few images and fewer repositories: what
/// they share is kept once. A snapshot that follows another one costs only as much as what changed.
/// </summary>
internal sealed class ImageStoreSnapshotBuilder
{
    private readonly ImageStoreSnapshot _earlier;
    private readonly ShardedMap<string, Digest> _images;
    private readonly ShardedMap<Digest, Blob> _blobs;
    private readonly ShardedMap<Digest, string[]> _absentParts;
    private readonly SourceLabels _sourceLabels = new();
    private readonly Dictionary<Digest, int> _discarding = [];
    private readonly HashSet<Digest>? _changed;

    /// <summary>Images of which a part has arrived. It may be a manifest, which names further parts.</summary>
    private readonly HashSet<string> _grown = new(StringComparer.Ordinal);

    /// <param name="earlier">The snapshot to continue; null to build one from a full list.</param>
    public ImageStoreSnapshotBuilder(ImageStoreSnapshot? earlier = null)
    {
        _earlier = earlier ?? ImageStoreSnapshot.Empty;
        (_images, _blobs, _absentParts) = (new(_earlier.TargetMap), new(_earlier.Blobs), new(_earlier.AbsentParts));
        _changed = earlier is null ? null : [];
    }

    /// <summary>The blobs that were added or removed.</summary>
    public ContentChanges Changes => new(_changed, _discarding);

    /// <summary>Takes up a blob, given as an <see cref="Info"/>; one not named by SHA-256 is left out.</summary>
    /// <returns>Whether it is labelled with where it was pulled from.</returns>
    public bool Add(ReadOnlySpan<byte> info)
    {
        var named = false;
        var digest = default(Digest);
        long size = 0;
        string[] sources = [];
        var labels = default(LabelCounter);
        var reader = new ProtobufReader(info);
        while (reader.Read())
        {
            switch (reader.Field)
            {
                case Info.DigestFieldNumber:
                    named = Digest.TryParse(reader.Bytes, out digest);
                    break;
                case Info.SizeFieldNumber:
                    size = (long)reader.Varint;
                    break;
                case Info.LabelsFieldNumber when _sourceLabels.Read(reader.Bytes) is { Length: > 0 } more:
                    sources = sources.Length == 0 ? more : [.. sources, .. more];
                    break;
                case Info.LabelsFieldNumber:
                    labels.Add(reader.Bytes);
                    break;
            }
        }

        if (named)
        {
            if (_absentParts.Remove(digest, out var names))
            {
                _grown.UnionWith(names);
            }

            _blobs[digest] = new Blob(size, names ?? NamesOf(digest), sources);
            _changed?.Add(digest);
            if (labels.IsDiscarding)
            {
                _discarding[digest] = labels.Ours;
            }
        }

        return sources.Length > 0;
    }

    public void Remove(Digest digest)
    {
        if (_blobs.Remove(digest, out var blob))
        {
            SetNames(digest, blob.ImageNames);
        }

        _changed?.Add(digest);
    }

    /// <summary>Replaces all images.</summary>
    public void SetImages(IEnumerable<Image> images)
    {
        var unlisted = new HashSet<string>(_images.Keys, StringComparer.Ordinal);
        foreach (var image in images)
        {
            unlisted.Remove(image.Name);
            SetImage(image.Name, image.Target.Digest);
        }

        foreach (var name in unlisted)
        {
            SetImage(name, null);
        }
    }

    /// <summary>Sets the target of one image; null removes the image.</summary>
    public void SetImage(string name, Digest? target)
    {
        if (target is not { } digest)
        {
            _images.Remove(name, out _);
        }
        else if (!_images.TryGetValue(name, out var known) || known != digest)
        {
            _images[name] = digest;
        }
    }

    /// <summary>Ends the list. Without a store nothing is known of what images consist of.</summary>
    public ImageStoreSnapshot Build(ManifestGraph manifests, ContentStore? store)
    {
        var changed = _images.FindDifferences(_earlier.TargetMap, static (one, other) => one == other);
        foreach (var (digest, names) in CollectParts(changed, _earlier.TargetMap, manifests, store))
        {
            var removed = new HashSet<string>(names.SelectMany(group => group), StringComparer.Ordinal);
            SetNames(digest, Array.FindAll(NamesOf(digest), name => !removed.Contains(name)));
        }

        _grown.UnionWith(changed);
        foreach (var (digest, names) in CollectParts(_grown, _images, manifests, store))
        {
            SetNames(digest, Merge(NamesOf(digest), names is [var only] ? only : Sort(names.SelectMany(group => group))));
        }

        if (_changed is null)
        {
            manifests.Trim();
        }

        return new ImageStoreSnapshot(_images, _blobs, _absentParts);
    }

    /// <summary>Returns each part of some images with their names. Names of one target share a sorted array.</summary>
    private static Dictionary<Digest, List<string[]>> CollectParts(
        IEnumerable<string> images, ShardedMap<string, Digest> targets, ManifestGraph manifests, ContentStore? store)
    {
        var parts = new Dictionary<Digest, List<string[]>>();
        var reached = new HashSet<Digest>();
        foreach (var group in images.Where(targets.ContainsKey).GroupBy(name => targets[name]))
        {
            var names = Sort(group);
            reached.Clear();
            manifests.Collect(group.Key, store, reached);
            foreach (var digest in reached)
            {
                (CollectionsMarshal.GetValueRefOrAddDefault(parts, digest, out _) ??= new List<string[]>(1)).Add(names);
            }
        }

        return parts;
    }

    private static string[] Sort(IEnumerable<string> names) => [.. names.Order(StringComparer.Ordinal)];

    /// <summary>Returns the union of two sorted arrays. A base layer has thousands of names, and gets a few more.</summary>
    private static string[] Merge(string[] known, string[] added)
    {
        if (known.Length == 0)
        {
            return added;
        }

        var merged = new List<string>(known.Length + added.Length);
        var copied = 0;
        foreach (var name in added)
        {
            if (Array.BinarySearch(known, name, StringComparer.Ordinal) is < 0 and var missing)
            {
                merged.AddRange(known.AsSpan(copied..~missing));
                merged.Add(name);
                copied = ~missing;
            }
        }

        return merged.Count == 0 ? known : [.. merged, .. known.AsSpan(copied)];
    }

    private string[] NamesOf(Digest digest) =>
        _blobs.TryGetValue(digest, out var blob) ? blob.ImageNames : _absentParts.TryGetValue(digest, out var names) ? names : [];

    private void SetNames(Digest digest, string[] names)
    {
        if (_blobs.TryGetValue(digest, out var blob))
        {
            _blobs[digest] = blob with { ImageNames = names };
        }
        else if (names.Length > 0)
        {
            _absentParts[digest] = names;
        }
        else
        {
            _absentParts.Remove(digest, out _);
        }
    }
}
