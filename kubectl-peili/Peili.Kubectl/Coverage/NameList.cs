namespace Peili.Kubectl.Coverage;

/// <summary>Writes the notes that name objects.</summary>
internal static class NameList
{
    private const int MaxNamed = 10;

    /// <summary>Returns one note, or none if there are no names.</summary>
    public static string[] Note(string text, IEnumerable<string> names)
    {
        var all = names.Distinct(StringComparer.Ordinal).ToList();
        var more = all.Count > MaxNamed ? $" and {all.Count - MaxNamed} more" : "";
        return all.Count == 0 ? [] : [$"{text}: {string.Join(", ", all.Take(MaxNamed))}{more}."];
    }
}
