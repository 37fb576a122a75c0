using System.Globalization;
using Peili.Crds;
using Peili.Operator.Cluster;

namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// The statuses of ImageSets that the informer has not delivered yet. A status holds state, such as digests, and the informer can be
/// several writes behind. For one thread at a time.
/// </summary>
internal sealed class WrittenStatuses
{
    private readonly Dictionary<string, (string? Uid, string? Version, ImageSetStatus Status)> _pending = new(StringComparer.Ordinal);

    /// <summary>Records a status, with the resource version that the write returned.</summary>
    public void Add(ImageSet set, ImageSetStatus status, string? version) => _pending[set.Key.Name] = (set.Metadata.Uid, version, status);

    public void Remove(string name) => _pending.Remove(name);

    /// <summary>Returns a set from the informer with the status that was written last.</summary>
    public ImageSet Complete(ImageSet cached)
    {
        if (_pending.TryGetValue(cached.Key.Name, out var written) && written.Uid == cached.Metadata.Uid
            && !IsNewer(cached.Metadata.ResourceVersion, written.Version)
            && (cached.Status is not { } status || !StatusJson.Same(status, written.Status, CrdJson.Default.ImageSetStatus)))
        {
            return cached with { Status = written.Status };
        }

        Remove(cached.Key.Name);
        return cached;
    }

    /// <summary>The resource versions of one kind are increasing numbers. If they are not, only an equal status ends the wait.</summary>
    private static bool IsNewer(string? version, string? other) =>
        ulong.TryParse(version, CultureInfo.InvariantCulture, out var number)
        && ulong.TryParse(other, CultureInfo.InvariantCulture, out var otherNumber) && number > otherNumber;
}
