using Peili.AgentApi;

namespace Peili.Operator.Features.LoadedImages;

/// <summary>The list of one or more agents. It is enumerated again to be sent, so that thousands of lists take no memory.</summary>
internal sealed class AgentList(IEnumerable<ListEntry> entries)
{
    private const ulong FnvPrime = 1099511628211;

    /// <summary>A hash of the entries; 0 if there are none.</summary>
    public ulong Version { get; } = entries.Aggregate(0UL, (hash, entry) => unchecked(hash * FnvPrime) ^ entry.Hash);

    public LoadRequest ToRequest() => new() { Version = Version, Images = { entries.Select(entry => entry.Message) } };
}
