namespace Peili.Operator.Features.ImageSets;

/// <summary>
/// The references that each node's agent is to leave to their registry, because a set's pod pulls them there without a permission. That
/// also holds for the node's other pods, so it lasts no longer than needed. Only the worker of the ImageSets' queue uses it.
/// </summary>
internal sealed class RegistryOnlyPulls(TimeProvider time)
{
    /// <summary>Time in which kubelet stops retrying the pulls of a pod that was deleted.</summary>
    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(10);

    private readonly Dictionary<string, Dictionary<string, Entry>> _byNode = new(StringComparer.Ordinal);

    public bool IsEmpty => _byNode.Count == 0;

    /// <summary>Replaces the references of a set on a node, for the pod that it is about to create.</summary>
    public void Set(string set, string node, IReadOnlyList<string> references)
    {
        _byNode.GetValueOrDefault(node)?.Remove(set);
        if (references.Count > 0)
        {
            _byNode.TryAdd(node, new(StringComparer.Ordinal));
            _byNode[node][set] = new Entry(references, time.GetUtcNow());
        }
    }

    /// <summary>Forgets the references of pods that are gone.</summary>
    /// <param name="hasPod">Tells whether a set has a pod on a node.</param>
    public void Expire(Func<string, string, bool> hasPod)
    {
        var now = time.GetUtcNow();
        foreach (var (node, sets) in _byNode.ToArray())
        {
            foreach (var (set, entry) in sets.ToArray())
            {
                if (hasPod(set, node))
                {
                    sets[set] = entry with { SeenAt = now };
                }
                else if (now - entry.SeenAt > s_linger)
                {
                    sets.Remove(set);
                }
            }

            if (sets.Count == 0)
            {
                _byNode.Remove(node);
            }
        }
    }

    /// <summary>Returns the references of all sets on a node.</summary>
    public string[] On(string node) => _byNode.TryGetValue(node, out var sets)
        ? [.. sets.Values.SelectMany(entry => entry.References).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)]
        : [];

    private sealed record Entry(IReadOnlyList<string> References, DateTimeOffset SeenAt);
}
