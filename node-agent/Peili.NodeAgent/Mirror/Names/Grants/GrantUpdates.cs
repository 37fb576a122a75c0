using Peili.AgentApi;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>Reads and changes the list that the holders of a repository share, with as few requests to them as possible.</summary>
internal sealed class GrantUpdates(GrantStore store, IGrantExchange exchange)
{
    /// <summary>Applies a change on all holders. One that this node's list already has costs no request.</summary>
    public async Task ApplyAsync(string repository, Func<GrantList, GrantList> change, CancellationToken cancellationToken)
    {
        var list = await ReadAsync(repository, list => change(list).Equals(list), cancellationToken);
        var changed = change(list);
        if (!changed.Equals(list))
        {
            store.Merge(changed, isAwaited: true);
            await exchange.ExchangeAsync(changed, Reach.EveryZone, cancellationToken);
        }
    }

    /// <summary>Sends a list in which a grant has ended to every holder. Returns the list as it is then.</summary>
    public Task<GrantList> SendRevocationAsync(GrantList list, CancellationToken cancellationToken)
    {
        store.Merge(list, isAwaited: true);
        return exchange.ExchangeAsync(list, Reach.All, cancellationToken);
    }

    /// <summary>Returns this node's list if it is sufficient, and otherwise asks as few holders as possible.</summary>
    public async Task<GrantList> ReadAsync(string repository, Func<GrantList, bool> isSufficient, CancellationToken cancellationToken)
    {
        var list = store.Get(repository);
        if (!isSufficient(list))
        {
            list = await exchange.ReadAsync(list, isSufficient, cancellationToken);
            store.Merge(list, isAwaited: true);
        }

        return list;
    }

    /// <summary>Returns the list after asking a few holders.</summary>
    public async Task<GrantList> ReadLatestAsync(string repository, CancellationToken cancellationToken)
    {
        var list = await exchange.ExchangeAsync(store.Get(repository), Reach.Few, cancellationToken);
        store.Merge(list, isAwaited: true);
        return list;
    }
}
