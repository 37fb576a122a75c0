namespace Peili.Operator.Common;

/// <summary>The outcome of the leader election for this replica.</summary>
internal sealed class LeaderState
{
    /// <summary>True while this replica holds the Lease.</summary>
    public bool IsLeading { get; set; }
}
