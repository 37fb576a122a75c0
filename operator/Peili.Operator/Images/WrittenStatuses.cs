using Peili.Crds;
using Peili.Operator.Cluster;

namespace Peili.Operator.Images;

/// <summary>
/// The statuses of ImageSets that the informer has not delivered yet. A status holds state, such as digests, and the informer can be
/// several writes behind. For one thread at a time.
/// </summary>
internal sealed class WrittenStatuses
{
    private readonly Dictionary<string, (string? Uid, ImageSetStatus Status)> _pending = new(StringComparer.Ordinal);

    public void Add(ImageSet set, ImageSetStatus status) => _pending[set.Key.Name] = (set.Metadata.Uid, status);

    public void Remove(string name) => _pending.Remove(name);

    /// <summary>Returns a set from the informer with the status that was written last.</summary>
    public ImageSet Complete(ImageSet cached)
    {
        if (_pending.TryGetValue(cached.Key.Name, out var written) && written.Uid == cached.Metadata.Uid
            && (cached.Status is not { } status || !StatusJson.Same(status, written.Status, CrdJson.Default.ImageSetStatus)))
        {
            return cached with { Status = written.Status };
        }

        Remove(cached.Key.Name);
        return cached;
    }
}
