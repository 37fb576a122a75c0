namespace Peili.Operator.Mirror.Nodes;

/// <summary>Whether a node's startup taint stays, or else the event of its removal.</summary>
/// <param name="Wait">The time after which to decide again; null if the taint goes now.</param>
/// <param name="Reason">The event's reason.</param>
/// <param name="Note">The same for a person.</param>
/// <param name="IsWarning">True if the node's pods may go past the mirror.</param>
internal sealed record StartupVerdict(TimeSpan? Wait, string Reason = "", string Note = "", bool IsWarning = false)
{
    public static StartupVerdict Remove(string reason, string note, bool isWarning = false) => new(Wait: null, reason, note, isWarning);
}
