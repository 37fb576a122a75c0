namespace Peili.Terminal;

/// <summary>Names objects in a sentence.</summary>
public static class NameList
{
    /// <summary>Returns one note, or none if there are no names.</summary>
    public static string[] Note(string text, IEnumerable<string> names)
    {
        var all = names.Distinct(StringComparer.Ordinal).ToList();
        return all.Count == 0 ? [] : [$"{text}: {Join(all)}."];
    }

    /// <summary>Lists the first names, and counts the others.</summary>
    public static string Join<T>(IReadOnlyCollection<T> names, int maxNames = 10)
    {
        ArgumentNullException.ThrowIfNull(names);
        var more = names.Count > maxNames ? $" and {names.Count - maxNames} more" : "";
        return string.Join(", ", names.Take(maxNames)) + more;
    }
}
