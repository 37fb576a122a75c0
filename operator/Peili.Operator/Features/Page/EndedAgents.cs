using Peili.Crds;

namespace Peili.Operator.Features.Page;

/// <summary>Notices the agents that have ended, whose counters no status has any more.</summary>
internal sealed class EndedAgents
{
    private readonly Dictionary<string, NodeMirrorStatus> _counting = new(StringComparer.Ordinal);

    /// <summary>Returns the last status of each agent that has counted bytes, and has ended since the last call.</summary>
    /// <param name="statuses">All NodeMirrorStatuses.</param>
    /// <param name="isInPool">True for the name of a node that has an agent. A status that somebody deletes there comes back.</param>
    public List<NodeMirrorStatus> Find(IEnumerable<NodeMirrorStatus> statuses, Func<string, bool> isInPool)
    {
        var running = statuses.Where(node => node.Status?.Bytes is not null).ToDictionary(node => node.Key.Name, StringComparer.Ordinal);
        var ended = _counting.Values.Where(HasEnded).ToList();
        ended.ForEach(node => _counting.Remove(node.Key.Name));
        foreach (var (name, node) in running.Where(entry => HasCounted(entry.Value.Status!.Bytes!)))
        {
            _counting[name] = node;
        }

        return ended;

        bool HasEnded(NodeMirrorStatus last) => running.TryGetValue(last.Key.Name, out var now)
            ? now.Status!.Bytes!.Since != last.Status!.Bytes!.Since
            : !isInPool(last.Key.Name);
    }

    private static bool HasCounted(ByteCounters bytes) => bytes.FromPeers + bytes.FromLocal + (bytes.FromUpstream ?? 0) > 0;
}
