using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Names.Grants;
using Peili.NodeAgent.Status.Control;

namespace Peili.NodeAgent.Features.ProviderChecks;

/// <summary>Reports the held repositories that need a provider check, if kubelet has a credential provider. Thread-safe.</summary>
internal sealed class DueChecks(KubeletProcess kubelet, GrantStore store, PoolGrants grants, TimeProvider time) : IStatusSource
{
    private const int MaxRepositories = 256;

    /// <summary>A search reads a file of every process. A restart of kubelet may add or remove the provider.</summary>
    private static readonly TimeSpan s_searchInterval = TimeSpan.FromMinutes(5);

    private volatile Search? _search;
    private volatile bool _isNamedByNode;
    private string[] _announced = [];

    public void AddEssentials(StatusReply status)
    {
        // Every holder would announce the end of each check, so only TryAnnounce announces the list.
    }

    public void AddDetails(StatusRequest request, StatusReply status)
    {
        if (request.NamesProvider)
        {
            _isNamedByNode = true;
        }

        status.ProviderChecks.AddRange(List());
    }

    /// <summary>Returns true once when a repository becomes due.</summary>
    public bool TryAnnounce()
    {
        var before = _announced;
        _announced = List();
        return _announced.Except(before, StringComparer.Ordinal).Any();
    }

    private string[] List()
    {
        var due = HasProvider() ? store.Snapshot().Where(grants.NeedsProviderCheck) : [];
        return [.. due.Select(list => list.Repository).Take(MaxRepositories)];
    }

    private bool HasProvider()
    {
        var search = _search;
        if (search is null || time.GetElapsedTime(search.At) >= s_searchInterval)
        {
            search = new Search(time.GetTimestamp(), kubelet.HasProvider());
            _search = search;
        }

        return search.HasProvider || _isNamedByNode;
    }

    private sealed record Search(long At, bool HasProvider);
}
