namespace Peili.AgentApi.Reports.Status;

/// <summary>Who holds an image or a blob.</summary>
/// <param name="Reference">What was looked up, spelt out.</param>
/// <param name="Complete">Whether every live member was asked; otherwise those that the directory names.</param>
/// <param name="Holders">This node first.</param>
/// <param name="Trackers">The nodes that keep the directory's record of it, first the one that gives out the roles of a cold start.</param>
internal sealed record LocateReport(string Reference, bool Complete, IReadOnlyList<HolderReport> Holders, IReadOnlyList<string> Trackers)
{
    /// <summary>True if the directory may have more holders.</summary>
    public bool IsSample { get; init; }

    /// <summary>True if filters are set, and not every node has told what it withholds, as in a large cluster.</summary>
    public bool MayMissWithheld { get; init; }

    /// <summary>The nodes that were asked, with this one; null unless <see cref="Complete"/>.</summary>
    public IReadOnlyList<string>? Asked { get; init; }
}
