using System.Collections.Concurrent;
using Peili.AgentApi;
using Peili.NodeAgent.Common.Configuration;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// What <c>privateImages: Verified</c> refuses, or would refuse. It has names and counts, and never a grant. Thread-safe.
/// </summary>
internal sealed class GrantStatistics(AgentOptions options, GrantStore store, PoolGrants pool)
{
    private const int MaxNames = 10;

    /// <summary>Registries for which kubelet has credentials of the node, on their own clouds.</summary>
    private static readonly string[] s_cloudDomains =
        [".amazonaws.com", ".amazonaws.com.cn", ".azurecr.io", ".azurecr.cn", ".pkg.dev", ".gcr.io"];

    private readonly ConcurrentDictionary<string, bool> _nodeCredentials = new(StringComparer.OrdinalIgnoreCase);
    private long _unverifiedPulls;
    private volatile bool _hasCheckedAll;

    /// <summary>Records that every repository was checked once. Until then public ones lack their grants too, so none is named.</summary>
    public void MarkAllChecked() => _hasCheckedAll = true;

    /// <summary>Counts a pull that the nodes resolved without a grant.</summary>
    public void CountUnverifiedPull() => Interlocked.Increment(ref _unverifiedPulls);

    /// <summary>Records that containerd has credentials for a registry that it does not give to the agent.</summary>
    public void SuggestNodeCredentials(string registry)
    {
        if (_nodeCredentials.Count < MaxNames)
        {
            _nodeCredentials[registry] = true;
        }
    }

    /// <summary>Returns the current figures; null if this agent makes no grants.</summary>
    public GrantCounts? Read()
    {
        if (!options.UsesGrants)
        {
            return null;
        }

        var held = store.Snapshot();
        var closed = held.Where(list => !pool.IsOpenToPods(list)).ToList();
        var ungranted = closed.Where(list => !list.HasCredentials()).Select(list => list.Repository).Order(StringComparer.Ordinal).ToList();
        var suggested = closed.Where(list => list.CheckedAt > 0).Select(list => list.Repository.Split('/')[0]).Where(IsOfNode);
        return new GrantCounts
        {
            Everybody = (uint)(held.Count - closed.Count),
            Credentials = (uint)(closed.Count - ungranted.Count),
            None = (uint)ungranted.Count,
            WithoutGrant = { ungranted.Take(_hasCheckedAll ? MaxNames : 0) },
            UnverifiedPulls = (ulong)Interlocked.Read(ref _unverifiedPulls),
            NodeCredentials = { suggested.Distinct(StringComparer.OrdinalIgnoreCase).Order(StringComparer.Ordinal).Take(MaxNames) },
        };
    }

    private bool IsOfNode(string registry) => _nodeCredentials.ContainsKey(registry)
        || Array.Exists(s_cloudDomains, domain => $".{registry}".EndsWith(domain, StringComparison.OrdinalIgnoreCase));
}
