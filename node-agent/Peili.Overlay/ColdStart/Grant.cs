using System.Numerics;

namespace Peili.Overlay.ColdStart;

/// <summary>A tracker's answer to a <see cref="GrantRequest"/>.</summary>
/// <param name="Kind">The role.</param>
/// <param name="Candidates">Up to three members to stream from, best first; the last is closest to the origin. Only a child has any.</param>
/// <param name="Ordinal">This node's place among those that ask for the blob: it streams from none of a higher one before there is a byte.</param>
public sealed record Grant(GrantKind Kind, IReadOnlyList<LookupCandidate> Candidates, uint Ordinal)
{
    /// <summary>
    /// How much later than the first this node gives up on an origin that is there and has no byte yet: 1, 2, 4, 8 nodes at a time, half a second apart, so that a
    /// slow upstream is not asked by all at once.
    /// </summary>
    public TimeSpan Stage => Ordinal < 2 ? TimeSpan.Zero : TimeSpan.FromMilliseconds(500) * BitOperations.Log2(Ordinal - 1);

    /// <summary>Whether this node is among the first, which form a chain: it is meant to be the only child of its first candidate.</summary>
    public bool IsInChain => Kind == GrantKind.Child && Candidates.Count > 0 && Ordinal <= ColdStartLimits.Chain + 1;

    internal static readonly Grant None = new(GrantKind.None, [], 0);
}
