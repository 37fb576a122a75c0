using Peili.AgentApi;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// What <c>privateImages: Verified</c> refuses, or would refuse. It has names and counts, and never a grant. Thread-safe.
/// </summary>
internal sealed class GrantStatistics(AgentOptions options, GrantStore store, PoolGrants pool)
{
    private const int MaxNames = 10;

    private long _unverifiedPulls;
    private volatile bool _hasCheckedAll;

    /// <summary>Records that every repository was checked once. Until then public ones lack their grants too, so none is named.</summary>
    public void MarkAllChecked() => _hasCheckedAll = true;

    /// <summary>Counts a pull that the nodes resolved without a grant.</summary>
    public void CountUnverifiedPull() => Interlocked.Increment(ref _unverifiedPulls);

    /// <summary>Returns the current figures; null if this agent makes no grants.</summary>
    public GrantCounts? Read()
    {
        if (!options.UsesGrants)
        {
            return null;
        }

        var held = store.Snapshot();
        var closed = held.Where(list => !pool.IsOpenToPods(list) && !HasOnlyImports(list)).ToList();
        var ungranted = closed.Where(list => !list.HasAnySecret()).Select(list => list.Repository).Order(StringComparer.Ordinal).ToList();
        return new GrantCounts
        {
            Everybody = (uint)(held.Count - closed.Count),
            Credentials = (uint)(closed.Count - ungranted.Count),
            None = (uint)ungranted.Count,
            WithoutGrant = { ungranted.Take(_hasCheckedAll ? MaxNames : 0) },
            UnverifiedPulls = (ulong)Interlocked.Read(ref _unverifiedPulls),
        };
    }

    private static bool HasOnlyImports(GrantList list) => list.ImagesOf(GrantKey.Import).Count > 0 && !list.HasAnySecret();
}
