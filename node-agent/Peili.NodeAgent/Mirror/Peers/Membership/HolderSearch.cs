using Peili.Overlay;

namespace Peili.NodeAgent.Mirror.Peers.Membership;

/// <summary>
/// Finds more holders of a tag or blob than one lookup returns. Pulls in an outage, <c>/copies</c> and <c>/locate</c> share it.
/// </summary>
/// <param name="lookup">Finds up to three holders other than the named ones, of which it considers eight.</param>
/// <param name="members">The other live members.</param>
internal sealed class HolderSearch(
    Func<DirectoryKey, IEnumerable<string>, CancellationToken, ValueTask<LookupResult>> lookup, IReadOnlyList<LookupCandidate> members)
{
    /// <summary>The most holders that one lookup returns. Fewer are all there are.</summary>
    public const int LookupSize = 3;

    private const int MaxMembersAsked = 64;

    /// <summary>These lookups list up to ten holders exhaustively.</summary>
    private const int ListingLookups = 4;

    /// <summary>These further lookups draw samples of the remaining holders.</summary>
    private const int SamplingLookups = 12;

    /// <summary>The other live members.</summary>
    public IReadOnlyList<LookupCandidate> Members => members;

    /// <summary>True if every member can be asked.</summary>
    public bool IsSmallCluster => members.Count <= MaxMembersAsked;

    /// <summary>Creates a search among the live members. A thorough one is for a pull that fails without a holder.</summary>
    public static HolderSearch Create(OverlayNode node, IEnumerable<OverlayMember> others, bool isThorough = false)
    {
        var live = others.Where(member => member.IsLive).Select(member => new LookupCandidate(member.Name, member.Address, member.Zone));
        return new HolderSearch((key, known, cancellation) => node.LookupMoreAsync(key, known, cancellation, isThorough), [.. live]);
    }

    /// <param name="key">The tag or blob.</param>
    /// <param name="cancellationToken">Ends the search.</param>
    /// <param name="isEnough">Returns true if the listed holders make samples unnecessary. By default they never do.</param>
    public async Task<HolderList> FindAsync(
        DirectoryKey key, CancellationToken cancellationToken, Func<IReadOnlyList<LookupCandidate>, bool>? isEnough = null)
    {
        List<LookupCandidate> found = [];
        for (var round = 0; round < ListingLookups; round++)
        {
            var result = await LookUpMoreAsync();
            Add(result.Candidates);
            if (result.Candidates.Count < LookupSize)
            {
                return List(isExhaustive: result.Outcome != LookupOutcome.Unsure);
            }
        }

        if (!IsSmallCluster && isEnough?.Invoke(found) != true)
        {
            var samples = await Task.WhenAll(Enumerable.Range(0, SamplingLookups).Select(_ => LookUpMoreAsync()));
            Add(samples.SelectMany(sample => sample.Candidates));
        }

        return List(isExhaustive: false);

        Task<LookupResult> LookUpMoreAsync() => lookup(key, [.. found.Select(holder => holder.Name).Reverse()], cancellationToken).AsTask();

        void Add(IEnumerable<LookupCandidate> holders) => found = [.. found.UnionBy(holders, holder => holder.Name)];

        HolderList List(bool isExhaustive)
        {
            var others = IsSmallCluster ? members.ExceptBy(found.Select(holder => holder.Name), member => member.Name) : [];
            return new HolderList(found, [.. others], isExhaustive);
        }
    }
}
