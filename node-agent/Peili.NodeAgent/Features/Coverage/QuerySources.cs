using Peili.AgentApi.Reports.Coverage;
using Peili.NodeAgent.Mirror.Peers.Membership;
using Peili.Overlay;

namespace Peili.NodeAgent.Features.Coverage;

/// <summary>Lists the nodes that may hold a key, without those that a query excludes.</summary>
/// <param name="search">Finds the holders.</param>
/// <param name="self">This node.</param>
/// <param name="query">The exclusions.</param>
internal sealed class QuerySources(HolderSearch search, Source self, CopiesQuery query)
{
    /// <summary>True if all holders of every image can be asked. In a larger cluster, that would take too many connections.</summary>
    public bool AsksAllHolders => search.Members.Count <= HolderListing.MaxHolders;

    /// <summary>Returns the nodes, this one first and then one of each zone in turn, and true if no other node holds the key.</summary>
    public async Task<(IReadOnlyList<Source> Sources, bool IsExhaustive)> FindAsync(DirectoryKey key, CancellationToken cancellationToken)
    {
        var holders = await search.FindAsync(key, cancellationToken);
        var sources = holders.All.Select(ToSource).Prepend(self).DistinctBy(source => source.Node);
        return ([.. sources.Where(Counts)], holders.IsExhaustive);
    }

    private static Source ToSource(LookupCandidate member) => new(member.Name, member.Zone, member.Address.ToEndPoint());

    private bool Counts(Source source) => !query.Excludes(source.Node, source.Zone);
}
