using System.Collections.Concurrent;
using Peili.NodeAgent.Resolving;

namespace Peili.NodeAgent.Control;

/// <summary>
/// Remembers the images of ImageSets that their registry did not have for a pull. That is only a hint for the operator: the pull may
/// have lacked credentials. Thread-safe.
/// </summary>
internal sealed class NotFoundReports
{
    private const int MaxReported = 32;

    /// <summary>The operator reads a changed status within seconds.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromSeconds(30);

    private readonly ConcurrentDictionary<string, long> _timestamps = new(StringComparer.Ordinal);
    private readonly TimeProvider _time;

    public NotFoundReports(KeptImages kept, TimeProvider time)
    {
        _time = time;
        kept.NotFound = name => _timestamps[name] = time.GetTimestamp();
    }

    /// <summary>Returns those of the references that were reported lately.</summary>
    public IEnumerable<string> Select(IEnumerable<string> references)
    {
        foreach (var expired in _timestamps.Where(report => _time.GetElapsedTime(report.Value) > s_lifetime))
        {
            _timestamps.TryRemove(expired);
        }

        return _timestamps.IsEmpty ? [] : references.Where(image => _timestamps.ContainsKey(ImageReference.Normalize(image))).Take(MaxReported);
    }
}
