namespace Peili.Operator.Common;

/// <summary>Combines the times after which a reconcile is requeued. Null stands for no deadline.</summary>
internal static class Deadlines
{
    public static TimeSpan? Earliest(params IEnumerable<TimeSpan?> delays) => delays.Min();
}
