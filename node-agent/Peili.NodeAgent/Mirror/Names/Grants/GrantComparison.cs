using Peili.AgentApi;
using Peili.NodeAgent.Mirror.Blobs.Fetching;
using Peili.NodeAgent.Mirror.Peers.Client;
using Peili.NodeAgent.Mirror.Peers.Membership;

namespace Peili.NodeAgent.Mirror.Names.Grants;

/// <summary>
/// One round in which this node compares its lists with those of other holders. Each new holder costs a TLS handshake, so those that have
/// answered are asked first. The next round finds others, so two nodes that have missed the same change do not keep each other ignorant.
/// </summary>
internal sealed class GrantComparison(GrantStore store, GrantExchange exchange, PeerOpener peers, TimeProvider time)
{
    /// <summary>The holders that have answered in this round, the latest one first.</summary>
    private readonly List<Peer> _partners = [];

    /// <summary>Asks one holder after the other, three at most, and returns what they and this node know together.</summary>
    /// <param name="repository">A repository that this node holds.</param>
    /// <param name="isSufficient">Returns true for a list that needs no further holder.</param>
    /// <param name="cancellationToken">Ends the comparison.</param>
    public async Task<GrantList> CompareAsync(string repository, Func<GrantList, bool> isSufficient, CancellationToken cancellationToken)
    {
        var holders = await peers.LocateAsync(GrantExchange.KeyOf(repository), cancellationToken);
        var empty = new GrantList { Repository = repository };
        var list = store.Get(repository);
        var answers = 0;
        foreach (var peer in Order(holders))
        {
            if (await exchange.AskAsync(peer, list, cancellationToken) is not { } theirs)
            {
                _partners.Remove(peer);
                continue;
            }

            // A holder returns at least what it was sent.
            if (theirs.Equals(empty) && !list.Equals(empty))
            {
                continue;
            }

            _partners.Remove(peer);
            _partners.Insert(0, peer);
            list = list.Merge(theirs, time.GetUtcNow());
            answers++;
            if (isSufficient(list) || answers == HolderSearch.LookupSize)
            {
                break;
            }
        }

        store.Merge(list);
        return list;
    }

    /// <summary>A full lookup is only a sample, so a partner that it leaves out may hold the repository too.</summary>
    private Peer[] Order(IReadOnlyList<Peer> holders)
    {
        var mayHold = holders.Count < HolderSearch.LookupSize ? [] : _partners.Take(HolderSearch.LookupSize);
        return [.. _partners.Intersect(holders).Union(mayHold).Union(holders)];
    }
}
