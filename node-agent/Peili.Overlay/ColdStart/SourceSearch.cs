namespace Peili.Overlay.ColdStart;

/// <summary>One search of a child for a parent. The nodes that a full parent names go first, and no node is asked twice.</summary>
public sealed class SourceSearch
{
    /// <summary>The most nodes that one search asks.</summary>
    public const int MaxAttempts = 24;

    private readonly Stack<string> candidates = [];
    private readonly HashSet<string> seen = new(StringComparer.Ordinal);
    private int attempts;

    /// <summary>Begins a search.</summary>
    /// <param name="names">The names of the first candidates, best first.</param>
    public SourceSearch(IEnumerable<string> names) => Prefer(names);

    /// <summary>Returns the next node to ask; null if a tracker has to name more.</summary>
    public string? Next() => attempts++ < MaxAttempts && candidates.TryPop(out var name) ? name : null;

    /// <summary>Puts nodes before the remaining candidates.</summary>
    /// <param name="names">Their names, best first.</param>
    public void Prefer(IEnumerable<string> names)
    {
        foreach (var name in names.Where(seen.Add).Reverse())
        {
            candidates.Push(name);
        }
    }
}
