using System.Collections.Concurrent;
using Peili.NodeAgent.Common.Configuration;
using Peili.NodeAgent.Common.Protocol;

namespace Peili.NodeAgent.Mirror.Upstream;

/// <summary>The images that only their registry may resolve for this node, also in an outage. Thread-safe.</summary>
internal sealed class RegistryOnlyImages(AgentOptions options, TimeProvider time)
{
    private readonly ConcurrentDictionary<string, (long Start, TimeSpan Duration)> _temporary = new(StringComparer.Ordinal);
    private volatile HashSet<string> _names = [];

    /// <summary>Replaces the images of ImageSets. Names are containerd's.</summary>
    public void Set(IEnumerable<string> names) => _names = names.ToHashSet(StringComparer.Ordinal);

    /// <summary>Adds an image for a time, which replaces that of an earlier call.</summary>
    public void AddFor(string name, TimeSpan duration)
    {
        foreach (var expired in _temporary.Where(entry => !ContainsTemporarily(entry.Key)))
        {
            _temporary.TryRemove(expired);
        }

        _temporary[name] = (time.GetTimestamp(), duration);
    }

    /// <summary>Returns true if the time of <see cref="AddFor"/> has not ended.</summary>
    public bool ContainsTemporarily(string name) =>
        _temporary.TryGetValue(name, out var entry) && time.GetElapsedTime(entry.Start) < entry.Duration;

    /// <summary>Returns true if the nodes must not resolve an image. Where they resolve all images, there may be no registry.</summary>
    public bool Contains(ContentRequest question)
    {
        var name = question.QualifiedName;
        return options.ResolveTags != TagResolution.Always && (_names.Contains(name) || ContainsTemporarily(name));
    }
}
