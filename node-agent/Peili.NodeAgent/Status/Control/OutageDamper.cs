using Peili.NodeAgent.Mirror.Upstream.Health;

namespace Peili.NodeAgent.Status.Control;

/// <summary>
/// Decides when a change of outages is announced. Each announcement costs gossip and a query of the operator, and a flapping registry
/// changes all nodes at once. So the first change is announced at once, and the whole cluster announces ten more a second at most.
/// </summary>
internal sealed class OutageDamper(TimeProvider time)
{
    private static readonly TimeSpan HoldPerMember = TimeSpan.FromMilliseconds(100);

    private HashSet<(string Registry, string? Reason)> _announced = [];
    private IReadOnlyList<string> _announcedImages = [];
    private long? _announcedAt;

    /// <summary>Returns true if the outages or their refusals have changed and are to be announced now.</summary>
    /// <param name="registries">The current states.</param>
    /// <param name="refusedImages">The images that this node has refused for lack of a grant, in order.</param>
    /// <param name="members">Returns the number of members of the overlay.</param>
    public bool TryAnnounce(IEnumerable<RegistryStatus> registries, IReadOnlyList<string> refusedImages, Func<int> members)
    {
        var outages = registries.Where(registry => !registry.IsUp).Select(registry => (registry.Registry, registry.Reason)).ToHashSet();
        var isAnnounced = _announced.SetEquals(outages) && _announcedImages.SequenceEqual(refusedImages, StringComparer.Ordinal);
        if (isAnnounced || (_announcedAt is { } last && time.GetElapsedTime(last) < HoldPerMember * members()))
        {
            return false;
        }

        (_announced, _announcedImages, _announcedAt) = (outages, refusedImages, time.GetTimestamp());
        return true;
    }
}
