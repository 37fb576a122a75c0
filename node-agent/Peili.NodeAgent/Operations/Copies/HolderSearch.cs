using Peili.Overlay;

namespace Peili.NodeAgent.Operations.Copies;

/// <summary>Lists the nodes that may hold a key, without those that a query excludes.</summary>
/// <param name="lookup">Finds up to three holders other than the named ones, of which it considers eight.</param>
/// <param name="self">This node.</param>
/// <param name="others">The other live members.</param>
/// <param name="query">The exclusions.</param>
internal sealed class HolderSearch(
    Func<DirectoryKey, IEnumerable<string>, CancellationToken, ValueTask<LookupResult>> lookup,
    Source self,
    IReadOnlyList<Source> others,
    CopiesQuery query)
{
    /// <summary>In clusters up to this size every member is asked if the directory's answer is not exhaustive.</summary>
    private const int MaxMembersAsked = 64;

    private const int LookupSize = 3;

    /// <summary>These lookups list up to ten holders exhaustively.</summary>
    private const int Lookups = 4;

    /// <summary>Further lookups draw samples, while nearly all holders so far are excluded.</summary>
    private const int MaxLookups = 16;

    /// <summary>True if every member can be asked.</summary>
    public bool IsSmallCluster => others.Count <= MaxMembersAsked;

    /// <summary>Returns the nodes, this one first and then one of each zone in turn, and true if no other node holds the key.</summary>
    public async Task<(IReadOnlyList<Source> Sources, bool IsExhaustive)> FindAsync(DirectoryKey key, CancellationToken cancellationToken)
    {
        var found = new List<Source>();
        var isExhaustive = false;
        for (var round = 0; round < (IsSmallCluster || found.Count(Counts) >= 2 ? Lookups : MaxLookups); round++)
        {
            var result = await lookup(key, [.. found.Select(source => source.Node).Reverse()], cancellationToken);
            found.AddRange(result.Candidates.Select(candidate => new Source(candidate.Name, candidate.Zone, candidate.Address.ToEndPoint()))
                .ExceptBy([.. found.Select(source => source.Node)], source => source.Node));
            if (result.Candidates.Count < LookupSize)
            {
                isExhaustive = result.Outcome != LookupOutcome.Unsure;
                break;
            }
        }

        var spread = found.GroupBy(source => source.Zone).SelectMany(zone => zone.Index()).OrderBy(entry => entry.Index);
        var sources = spread.Select(entry => entry.Item).Prepend(self).Concat(!isExhaustive && IsSmallCluster ? others : []);
        return ([.. sources.DistinctBy(source => source.Node).Where(Counts)], isExhaustive || IsSmallCluster);
    }

    private bool Counts(Source source) => !query.Excludes(source.Node, source.Zone);
}
