namespace Peili.Overlay;

/// <summary>The answer to a lookup.</summary>
/// <param name="Outcome">How it ended.</param>
/// <param name="Candidates">Up to three holders other than this node, same zone first; none unless found.</param>
public sealed record LookupResult(LookupOutcome Outcome, IReadOnlyList<LookupCandidate> Candidates)
{
    internal static readonly LookupResult NotFound = new(LookupOutcome.NotFound, []);

    internal static readonly LookupResult Unsure = new(LookupOutcome.Unsure, []);

    internal static readonly LookupResult TimedOut = Unsure with { HasTimedOut = true };

    /// <summary>True if the candidates are from a tracker that has all records of the key. Any other source may know only some.</summary>
    public bool IsFromSureTracker { get; init; }

    /// <summary>True if the outcome is unsure because members did not respond in time.</summary>
    public bool HasTimedOut { get; init; }

    /// <summary>True if there is no candidate, although a member that is avoided, dead or stopped has announced the key.</summary>
    public bool IsHolderLeftOut { get; init; }

    /// <summary>True if every other live member was asked directly and has answered, as in a small cluster with unsure trackers.</summary>
    public bool IsExhaustive { get; init; }
}
