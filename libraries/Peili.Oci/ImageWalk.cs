using System.Diagnostics.CodeAnalysis;

namespace Peili.Oci;

/// <summary>
/// The walk from an image's target through its indexes to its manifests: to all, to those that fit a platform, or to the one
/// that containerd runs there. It reads nothing itself, so that files, peers and archives share it. Each document is reached once,
/// depth first.
/// <code>
/// target --> index --Platform.Choose--> index --Platform.Choose--> manifest --> config, layers
/// </code>
/// Most callers want one of the static methods, which throw <see cref="InvalidDataException"/> if indexes are nested too deep.
/// </summary>
public sealed class ImageWalk
{
    /// <summary>The most indexes above a manifest.</summary>
    public const int MaxIndexDepth = 8;

    private readonly EntryFilter _filter;
    private readonly Stack<WalkStep> _pending = new();
    private readonly HashSet<Digest> _visited = [];

    /// <summary>Begins a walk.</summary>
    /// <param name="target">What the image's name refers to.</param>
    /// <param name="platform">Null to follow every entry.</param>
    public ImageWalk(Descriptor target, Platform? platform = null)
        : this(target, entries => ListChosen(entries, platform))
    {
    }

    private ImageWalk(Descriptor target, EntryFilter filter)
    {
        _filter = filter;
        _pending.Push(new WalkStep(target, Platform: null, Indexes: []));
    }

    /// <summary>Returns the entries of an index that the walk follows.</summary>
    private delegate IReadOnlyList<IndexEntry> EntryFilter(IReadOnlyList<IndexEntry> entries);

    /// <summary>Lists the manifests. With a platform there is at most one.</summary>
    /// <param name="target">What the image's name refers to.</param>
    /// <param name="platform">Null to follow every entry.</param>
    /// <param name="read">Returns a document; null to leave it out, as when it is absent.</param>
    public static IEnumerable<ImageManifest> FindManifests(
        Descriptor target, Platform? platform, Func<Descriptor, ManifestDocument?> read) =>
        Run(target, entries => ListChosen(entries, platform), read);

    /// <summary>Lists the manifests that containerd's transfer service fetches on a platform, the one that it runs first.</summary>
    /// <param name="target">What the image's name refers to.</param>
    /// <param name="platform">The node's platform.</param>
    /// <param name="read">Returns a document; null to leave it out, as when it is absent.</param>
    public static IEnumerable<ImageManifest> FindFitting(Descriptor target, Platform platform, Func<Descriptor, ManifestDocument?> read) =>
        Run(target, platform.ListFitting, read);

    /// <summary>Lists the manifests that any supported containerd may fetch on a platform.</summary>
    /// <inheritdoc cref="FindFitting" path="/param"/>
    public static IEnumerable<ImageManifest> FindFetched(Descriptor target, Platform platform, Func<Descriptor, ManifestDocument?> read) =>
        Run(target, platform.ListFetched, read);

    /// <inheritdoc cref="FindManifests"/>
    public static async Task<IReadOnlyList<ImageManifest>> FindManifestsAsync(
        Descriptor target, Platform? platform, Func<Descriptor, Task<ManifestDocument?>> read)
    {
        var manifests = new List<ImageManifest>();
        var walk = new ImageWalk(target, platform);
        while (walk.TryTake(out var step))
        {
            if (walk.Visit(step, await read(step.Descriptor)) is { } manifest)
            {
                manifests.Add(manifest);
            }
        }

        return manifests;
    }

    /// <summary>Takes the next document to read. Returns false at the end of the walk.</summary>
    public bool TryTake([NotNullWhen(true)] out WalkStep? step)
    {
        while (_pending.TryPop(out step))
        {
            if (_visited.Add(step.Descriptor.Digest))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Takes all documents that are known by now, for a caller that reads them side by side. Empty at the end.</summary>
    public IReadOnlyList<WalkStep> TakeAll()
    {
        var steps = new List<WalkStep>();
        while (TryTake(out var step))
        {
            steps.Add(step);
        }

        return steps;
    }

    /// <summary>Continues with the entries of the index at a step. Returns false, and ignores them, if that is too deep.</summary>
    public bool TryDescend(WalkStep step, IReadOnlyList<IndexEntry> entries)
    {
        if (entries.Count > 0 && step.Indexes.Count == MaxIndexDepth)
        {
            return false;
        }

        Descriptor[] indexes = [.. step.Indexes, step.Descriptor];
        foreach (var entry in _filter(entries).Reverse())
        {
            _pending.Push(new WalkStep(entry.Descriptor, entry.Platform, indexes));
        }

        return true;
    }

    /// <summary>Descends into an index, or returns a manifest. An absent document ends its branch.</summary>
    /// <exception cref="InvalidDataException">The indexes are nested too deep.</exception>
    public ImageManifest? Visit(WalkStep step, ManifestDocument? document)
    {
        if (document is null)
        {
            return null;
        }

        if (!document.IsIndex)
        {
            return new ImageManifest(step, document);
        }

        if (!TryDescend(step, document.Entries))
        {
            throw new InvalidDataException($"its indexes are nested more than {MaxIndexDepth} deep");
        }

        return null;
    }

    private static IReadOnlyList<IndexEntry> ListChosen(IReadOnlyList<IndexEntry> entries, Platform? platform)
    {
        if (platform is null)
        {
            return entries;
        }

        return platform.Choose(entries) is { } chosen ? [chosen] : [];
    }

    private static IEnumerable<ImageManifest> Run(Descriptor target, EntryFilter filter, Func<Descriptor, ManifestDocument?> read)
    {
        var walk = new ImageWalk(target, filter);
        while (walk.TryTake(out var step))
        {
            if (walk.Visit(step, read(step.Descriptor)) is { } manifest)
            {
                yield return manifest;
            }
        }
    }
}
