namespace Peili.Kubectl.Coverage;

/// <summary>Writes the notes that name objects.</summary>
internal static class NameList
{
    private const int MaxNamed = 10;

    /// <summary>Returns one note, or none if there are no names.</summary>
    public static string[] Note(string text, IEnumerable<string> names)
    {
        var all = names.Distinct(StringComparer.Ordinal).ToList();
        return all.Count == 0 ? [] : [$"{text}: {Join(all)}."];
    }

    /// <summary>Lists the first names, and counts the others.</summary>
    public static string Join(IReadOnlyCollection<string> names)
    {
        var more = names.Count > MaxNamed ? $" and {names.Count - MaxNamed} more" : "";
        return string.Join(", ", names.Take(MaxNamed)) + more;
    }
}
