namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// Finds the images whose registry a set asks ahead of schedule. A pod's "not found" is only a hint that an image is deleted, because
/// some registries answer so to missing credentials. For the same reason a deletion is checked again when the set's credentials change.
/// </summary>
internal sealed class RegistryDoubts
{
    /// <summary>A pod that keeps failing causes a check this often at most.</summary>
    private static readonly TimeSpan s_minInterval = TimeSpan.FromSeconds(20);

    private readonly Dictionary<string, DateTimeOffset> _resolvedAt = new(StringComparer.Ordinal);
    private readonly HashSet<string> _open = new(StringComparer.Ordinal);

    public RegistryDoubts()
    {
    }

    /// <summary>Copies what is known about the set's images, and adds new doubts.</summary>
    public RegistryDoubts(RegistryDoubts before, SetObservation seen)
    {
        _resolvedAt = before._resolvedAt.Where(doubt => seen.Contains(doubt.Key)).ToDictionary(StringComparer.Ordinal);
        foreach (var image in seen.Images.Where(image => image.Digest.Length > 0))
        {
            var wasResolved = _resolvedAt.TryGetValue(image.Name, out var at);
            var isReported = seen.Watched.WasNotFound(ImageReferences.Of(image)) && seen.Now - at >= s_minInterval;
            if (before._open.Contains(image.Name) || (image.DeletedAt is null ? isReported : !wasResolved))
            {
                _open.Add(image.Name);
            }
        }
    }

    public IReadOnlySet<string> Open => _open;

    /// <summary>Records that a check has ended.</summary>
    public void Resolve(string image, DateTimeOffset now)
    {
        _open.Remove(image);
        _resolvedAt[image] = now;
    }
}
