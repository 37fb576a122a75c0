using System.Collections.Concurrent;
using Peili.NodeAgent.Mirror.Names.Grants;

namespace Peili.NodeAgent.Features.ImageSets;

/// <summary>
/// Remembers the images that their registry did not have for a pull. That is only a hint for the operator: the pull may have lacked
/// credentials. Thread-safe.
/// </summary>
internal sealed class NotFoundReports
{
    private const int MaxReported = 32;

    /// <summary>The operator reads a changed status within seconds.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, long> _timestamps = new(StringComparer.Ordinal);
    private readonly InventoryReport _inventory;
    private readonly TimeProvider _time;

    public NotFoundReports(KeptImages kept, InventoryReport inventory, TimeProvider time)
    {
        _inventory = inventory;
        _time = time;
        kept.NotFound = Add;
    }

    /// <summary>Returns the recent reports: first those of watched images, as the operator has written them.</summary>
    /// <param name="references">The watched images.</param>
    /// <param name="names">containerd's name for each of them.</param>
    public IEnumerable<string> Select(IReadOnlyList<string> references, IReadOnlyList<string> names)
    {
        foreach (var expired in _timestamps.Where(report => _time.GetElapsedTime(report.Value) > s_lifetime))
        {
            _timestamps.TryRemove(expired);
        }

        if (_timestamps.IsEmpty)
        {
            return [];
        }

        var watched = references.Where((_, position) => _timestamps.ContainsKey(names[position]));
        var others = _timestamps.Keys.Except(names, StringComparer.Ordinal).Order(StringComparer.Ordinal);
        return watched.Concat(others).Take(MaxReported);
    }

    /// <summary>An operator that reads the inventory names only this node's images, so any other image may belong to an ImageSet.</summary>
    private void Add(string name, bool isWatched)
    {
        var hasRoom = _timestamps.Count < MaxReported || _timestamps.ContainsKey(name);
        if (isWatched || (_inventory.IsWanted && hasRoom))
        {
            _timestamps[name] = _time.GetTimestamp();
        }
    }
}
